# The part of library.sh for the gate, on the Node of PATH: every method, the manual's examples, and Jest.

library_project
library_checks calls examples jest_js
