# The packed library in Node: module formats, test runners, bundlers, every method, and the manual's examples.

packed
mkdir "$work/program"
cd "$work/program"
echo '{ "name": "program", "private": true }' >package.json
# ts-jest and check_api.cjs need the API that TypeScript has up to version 6. The trial npm uses the latest compiler.
# OpenTelemetry's latest SDK accepts its API only up to version 1.9.
quietly npm install --no-audit --prefer-offline "$package" typescript@6.0.3 @types/node@26.6.13 jest@30.5.2 esbuild@0.28.2 \
  ts-jest@29.4.16 @types/jest@30.0.1 vitest@5.1.2 webpack@5.114.6 webpack-cli@8.1.2 publint@0.3.25 @arethetypeswrong/cli@0.18.6 \
  @opentelemetry/api@1.9.1 @opentelemetry/sdk-trace-node@2.12.2
for part in lint types calls examples jest_js jest_ts vitest_js bundlers; do
  succeeds "$part" "$root/scripts/packaging/library/check" "$package" "$part"
done
