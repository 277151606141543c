# The packed library in Node: module formats, test runners, bundlers, every method, and the manual's examples.
# The parts that depend on Node's version run on the Node of PATH, and again on the current LTS.

library_project ts-jest@29.4.15 @types/jest@29.5.14 vitest@3.2.4 webpack@5.114.3 webpack-cli@7.3.4 publint@0.3.25 @arethetypeswrong/cli@0.18.5
library_checks lint types calls examples jest_js jest_ts vitest_js bundlers

mkdir "$work/lts"
quietly npm install --prefix "$work/lts" node@24
PATH=$work/lts/node_modules/.bin:$PATH
expect "the second Node" v24 "$(node --version | cut -d . -f 1)"
library_checks calls examples jest_js jest_ts vitest_js bundlers
