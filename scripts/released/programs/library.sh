# Applications that use the library.
broker localhost:9092
typescript library_calls.js >returned
grep -E '^(send|record|plain JSON):' returned
grep '^equal bytes' returned
grep '^bytes as text' returned
grep '^subscribe' returned
grep '^long decimal' returned
grep '^long integer' returned
grep -E '^(serde|group|transaction)' returned
cat admin.json
# A stream application is deployed without the development package that its tsconfig.json extends.
mkdir app; echo '{ "type": "module" }' >app/package.json; echo '{ "extends": "@tsconfig/node22/tsconfig.json" }' >app/tsconfig.json
echo 'export const input: string = "lines";' >app/names.ts
echo 'import { serdes, streamsBuilder } from "kq"; import { input } from "./names.ts"; const b = streamsBuilder({ key: serdes.string, value: serdes.string }); b.stream(input).to("copy"); export default b.build();' >app/app.ts
kq_process streams describe app/app.ts
