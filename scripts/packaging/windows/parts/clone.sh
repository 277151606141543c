# The README's installation, from a clone of the last commit with core.autocrlf.

mv "$drive/packages/kq" .
(cd kq && quietly in_cmd 'npm install -g --install-links .')
(cd kq && quietly in_cmd 'npm run wheel')
succeeds "the wheel builds" test -s kq/dist/kq_kafka-*.whl
rm -rf kq
expect "kq run" orders "$(output in_cmd 'kq run --topic orders -- kq topic list -o name')"
expect "the notices" 4 "$(in_cmd 'kq version --licenses' | grep -cE '^== (Deno|ajv|preact|jks-js) [0-9]')"
