// @ts-self-types="./libraries.d.cts"
// The npm libraries behind the schema formats. This file is CommonJS because `require` loads a
// library synchronously on first use: a program that uses no schema never pays for one.

exports.avscTypes = () => require("avsc/lib/types.js");
exports.avscUtils = () => require("avsc/lib/utils.js");

exports.protobufjs = () => require("protobufjs");
exports.protoJson = () => require("protobufjs/ext/protojson.js");
exports.protoDescriptor = () => require("protobufjs/ext/descriptor.js");
exports.protoBundledFiles = {
  "google/protobuf/api.proto": () =>
    require("protobufjs/google/protobuf/api.json"),
  "google/protobuf/descriptor.proto": () =>
    require("protobufjs/google/protobuf/descriptor.json"),
  "google/protobuf/source_context.proto": () =>
    require("protobufjs/google/protobuf/source_context.json"),
  "google/protobuf/type.proto": () =>
    require("protobufjs/google/protobuf/type.json"),
};

exports.ajv = {
  "draft-04": () => require("ajv-draft-04"),
  "draft-07": () => require("ajv"),
  "2019-09": () => require("ajv/dist/2019.js"),
  "2020-12": () => require("ajv/dist/2020.js"),
};
