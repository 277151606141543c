// The .proto files that serializers import without registering them: everything under
// google/protobuf/, google/type/ and confluent/.
//
// Source: the descriptors of googleapis-common-protos and confluent-kafka for Python.

import type { INamespace, Root } from "protobufjs";
import libraries from "../libraries.cjs";

/** An enum whose values count from 0. */
function enumOf(name: string, values: string): string {
  const numbered = values.split(" ").map((value, n) => `${value} = ${n};`);
  return `enum ${name} { ${numbered.join(" ")} }`;
}

const GOOGLE_TYPES = {
  calendar_period: enumOf(
    "CalendarPeriod",
    "CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR",
  ),
  color: `import "google/protobuf/wrappers.proto";
    message Color { float red = 1; float green = 2; float blue = 3; google.protobuf.FloatValue alpha = 4; }`,
  date: "message Date { int32 year = 1; int32 month = 2; int32 day = 3; }",
  datetime: `import "google/protobuf/duration.proto";
    message DateTime {
      int32 year = 1; int32 month = 2; int32 day = 3;
      int32 hours = 4; int32 minutes = 5; int32 seconds = 6; int32 nanos = 7;
      oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }
    }
    message TimeZone { string id = 1; string version = 2; }`,
  dayofweek: enumOf(
    "DayOfWeek",
    "DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY",
  ),
  decimal: "message Decimal { string value = 1; }",
  expr:
    "message Expr { string expression = 1; string title = 2; string description = 3; string location = 4; }",
  fraction: "message Fraction { int64 numerator = 1; int64 denominator = 2; }",
  interval: `import "google/protobuf/timestamp.proto";
    message Interval { google.protobuf.Timestamp start_time = 1; google.protobuf.Timestamp end_time = 2; }`,
  latlng: "message LatLng { double latitude = 1; double longitude = 2; }",
  localized_text:
    "message LocalizedText { string text = 1; string language_code = 2; }",
  money:
    "message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }",
  month: enumOf(
    "Month",
    "MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER",
  ),
  phone_number: `message PhoneNumber {
      message ShortCode { string region_code = 1; string number = 2; }
      oneof kind { string e164_number = 1; ShortCode short_code = 2; }
      string extension = 3;
    }`,
  postal_address: `message PostalAddress {
      int32 revision = 1; string region_code = 2; string language_code = 3; string postal_code = 4;
      string sorting_code = 5; string administrative_area = 6; string locality = 7; string sublocality = 8;
      repeated string address_lines = 9; repeated string recipients = 10; string organization = 11;
    }`,
  quaternion:
    "message Quaternion { double x = 1; double y = 2; double z = 3; double w = 4; }",
  timeofday:
    "message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }",
};

/** The text of each file that protobufjs does not have. */
export const BUILT_IN_FILES: ReadonlyMap<string, string> = new Map(
  [
    ["confluent/meta.proto", "package confluent;"],
    [
      "confluent/type/decimal.proto",
      "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
    ],
    ["confluent/types/decimal.proto", 'import "confluent/type/decimal.proto";'],
    [
      "confluent/type/variant.proto",
      "package confluent.type; message Variant { bytes metadata = 1; bytes value = 2; }",
    ],
    ...Object.entries(GOOGLE_TYPES).map(([name, text]) => [
      `google/type/${name}.proto`,
      `package google.type; ${text}`,
    ]),
  ].map(([name, text]) => [name, `syntax = "proto3"; ${text}`]),
);

/** protobufjs's form of these files has incomplete copies of what they import. */
const WELL_KNOWN_IMPORTS = new Map([
  ["google/protobuf/api.proto", ["type"]],
  ["google/protobuf/type.proto", ["any", "source_context"]],
]);

/**
 * Adds the types of a file under google/protobuf/, except those that `root` has already.
 *
 * @returns Whether it is such a file.
 */
export function addWellKnownFile(root: Root, name: string): boolean {
  const file = libraries.protobufjs().common.get(name) ??
    (Object.hasOwn(libraries.protoBundledFiles, name)
      ? libraries.protoBundledFiles[name]()
      : null);
  if (!file) return false;
  for (const other of WELL_KNOWN_IMPORTS.get(name) ?? []) {
    addWellKnownFile(root, `google/protobuf/${other}.proto`);
  }
  const google = file.nested!.google as INamespace;
  const types = (google.nested!.protobuf as INamespace).nested!;
  const namespace = root.define("google.protobuf");
  namespace.addJSON(Object.fromEntries(
    Object.entries(types).filter(([type]) => namespace.get(type) === null),
  ));
  return true;
}
