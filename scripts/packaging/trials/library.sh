# The packed library in Node: module formats, test runners, bundlers, every method, and the manual's examples.
# The parts that depend on Node's version run on the Node of PATH, and again on the current LTS.

# library_checks PART…: of scripts/packaging/library/check.
library_checks() {
  for part; do
    succeeds "$part on Node $(node --version)" "$root/scripts/packaging/library/check" "$package" "$part"
  done
}

packed
mkdir "$work/program"
cd "$work/program"
echo '{ "name": "program", "private": true }' >package.json
quietly npm install --no-audit --prefer-offline "$package" typescript@5.9.3 @types/node@20.19.25 jest@29.7.0 esbuild@0.28.2 \
  ts-jest@29.4.15 @types/jest@29.5.14 vitest@3.2.4 webpack@5.114.3 webpack-cli@7.3.4 publint@0.3.25 @arethetypeswrong/cli@0.18.5 \
  @opentelemetry/api@1.9.0 @opentelemetry/sdk-trace-node@2.1.0
library_checks lint types calls examples jest_js jest_ts vitest_js bundlers

mkdir "$work/lts"
quietly npm install --prefix "$work/lts" node@24
PATH=$work/lts/node_modules/.bin:$PATH
expect "the second Node" v24 "$(node --version | cut -d . -f 1)"
library_checks calls examples jest_js jest_ts vitest_js bundlers
