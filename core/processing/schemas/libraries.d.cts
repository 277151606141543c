// The types of libraries.cjs. The callers describe the parts of avsc that it does not declare.

declare const libraries: {
  avscTypes(): unknown;
  avscUtils(): unknown;
  protobufjs(): typeof import("protobufjs");
  protoJson(): {
    toJson(type: import("protobufjs").Type, message: unknown): unknown;
    fromJson(type: import("protobufjs").Type, json: unknown): unknown;
  };
  protoDescriptor(): import("protobufjs").Namespace;
  protoBundledFiles: Record<string, () => import("protobufjs").INamespace>;
  ajv: Record<
    "draft-04" | "draft-07" | "2019-09" | "2020-12",
    () => new (options: import("ajv").Options) => import("ajv").Ajv
  >;
};

export = libraries;
