# The packed library in Node: module formats, test runners, bundlers, every method, and the manual's examples.
# The parts that depend on Node's version run on the Node of PATH, and again on the current LTS.

git clone --quiet "$root" "$work/clone"
(cd "$work/clone" && quietly npm pack --pack-destination "$work")
mkdir "$work/program" "$work/lts"
quietly npm install --prefix "$work/lts" node@24
cd "$work/program"
echo '{ "name": "program", "private": true }' >package.json
quietly npm install "$work"/kq-*.tgz typescript@5.9.3 @types/node@20.19.25 jest@29.7.0 ts-jest@29.4.15 @types/jest@29.5.14 \
  esbuild@0.28.2 webpack@5.114.3 webpack-cli@7.3.4 publint@0.3.25 @arethetypeswrong/cli@0.18.5

check() { quietly "$root/scripts/packaging/library/check" "$work"/kq-*.tgz "$1"; }
for part in lint types calls examples runners bundlers; do
  expect "$part" "" "$(check "$part")"
done
PATH=$work/lts/node_modules/.bin:$PATH
for part in calls examples runners bundlers; do
  expect "$part on Node $(node --version)" "" "$(check "$part")"
done
