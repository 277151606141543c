// Checks the installed package's declarations with TypeScript's compiler API:
//
//   - the given programs compile, and call every exported function and every method;
//   - every named type that an argument needs is exported.
//
// usage: node check_api.cjs PROGRAM.mts…

const ts = require("typescript");

/** Only the library creates and reads a plan; `Any` is `any`. */
const OPAQUE = ["TopologyPlan", "Any"];
/** Programs get these as arguments of their callbacks, or name them in `store<S>()`. */
const HANDED_TO_CALLBACKS = [
  "Context",
  "KeyValueStore",
  "SessionStore",
  "VersionedStore",
  "WindowStore",
];

const files = process.argv.slice(2);
const program = ts.createProgram(files, {
  strict: true,
  module: ts.ModuleKind.NodeNext,
  target: ts.ScriptTarget.ES2025,
  types: ["node"],
});
const checker = program.getTypeChecker();
const problems = new Set(
  ts.getPreEmitDiagnostics(program).map((each) =>
    ts.formatDiagnostic(each, ts.createCompilerHost({})).trim()
  ),
);
program.emit();

const isOurs = (node) => node?.getSourceFile().fileName.includes("/dist/npm/");
const resolved = (symbol) =>
  symbol.flags & ts.SymbolFlags.Alias
    ? checker.getAliasedSymbol(symbol)
    : symbol;
const exported = new Set(
  program.getSourceFiles()
    .filter(({ fileName }) =>
      /\/dist\/npm\/(library|testing)\.d\.ts$/.test(fileName)
    )
    .flatMap((file) =>
      checker.getExportsOfModule(checker.getSymbolAtLocation(file))
    )
    .map(resolved),
);

/** By declaration: the name of each function, constructor and method that a program can reach. */
const callable = new Map();
const visited = new Set();
const unexported = new Map();

/** Collects the methods of a value that the library hands out. */
function visitResult(type, owner) {
  if (visited.has(type) || OPAQUE.includes(type.symbol?.name)) return;
  visited.add(type);
  for (const part of [...type.types ?? [], ...type.typeArguments ?? []]) {
    visitResult(part, owner);
  }
  // Each instance of a generic type has the same methods.
  if (type.objectFlags & ts.ObjectFlags.Reference && type.target !== type) {
    return visitResult(type.target, owner);
  }
  const name = type.aliasSymbol?.name ??
    (type.symbol?.name.startsWith("__") ? owner : type.symbol?.name) ?? owner;
  for (
    const property of type.flags & ts.TypeFlags.Object
      ? type.getProperties()
      : []
  ) {
    const [declaration] = property.declarations ?? [];
    const isHidden = !isOurs(declaration) || /^(__@|#)/.test(property.name) ||
      property.flags & ts.SymbolFlags.Optional ||
      ts.getCombinedModifierFlags(declaration) &
        ts.ModifierFlags.NonPublicAccessibilityModifier;
    if (!isHidden) visitValue(property, `${name}.${property.name}`);
  }
}

function visitValue(symbol, name) {
  const [declaration] = symbol.declarations;
  if (callable.has(declaration)) return;
  const type = checker.getNonNullableType(checker.getTypeOfSymbol(symbol));
  const signatures = [
    ...type.getCallSignatures(),
    ...type.getConstructSignatures(),
  ];
  if (signatures.length === 0) return visitResult(type, name);
  callable.set(declaration, name);
  for (const signature of signatures) {
    for (const parameter of signature.declaration?.parameters ?? []) {
      visitArgument(parameter.type, name);
    }
    visitResult(signature.getReturnType(), name);
  }
}

/** Follows the type names in a parameter's declaration. */
function visitArgument(node, user) {
  if (node === undefined || visited.has(node)) return;
  visited.add(node);
  // A program need not name the type that another is derived from.
  if (
    ts.isIndexedAccessTypeNode(node) ||
    ["Omit", "Pick"].includes(node.typeName?.text)
  ) return;
  const name = node.typeName ??
    (ts.isImportTypeNode(node) ? node.qualifier : undefined);
  const symbol = name && resolved(checker.getSymbolAtLocation(name));
  const declaration = symbol?.declarations?.[0];
  if (
    isOurs(declaration) && !ts.isTypeParameterDeclaration(declaration) &&
    !OPAQUE.includes(symbol.name)
  ) {
    if (!exported.has(symbol)) {
      unexported.set(
        symbol.name,
        `${user} needs the type ${symbol.name} of ${
          declaration.getSourceFile().fileName.split("/types/")[1]
        }, which is not exported`,
      );
    }
    if (!ts.isClassDeclaration(declaration)) visitArgument(declaration, user);
  }
  ts.forEachChild(node, (child) => void visitArgument(child, user));
}

const values = { ...require("kq"), ...require("kq/testing") };
for (const symbol of exported) {
  if (symbol.name in values) visitValue(symbol, symbol.name);
  if (HANDED_TO_CALLBACKS.includes(symbol.name)) {
    visitResult(checker.getDeclaredTypeOfSymbol(symbol), symbol.name);
  }
}

for (const problem of unexported.values()) problems.add(problem);

const uncalled = new Map(callable);
function visitCalls(node) {
  if (ts.isCallExpression(node) || ts.isNewExpression(node)) {
    const symbol = checker.getSymbolAtLocation(node.expression);
    for (const each of symbol ? resolved(symbol).declarations ?? [] : []) {
      uncalled.delete(each);
    }
  }
  ts.forEachChild(node, visitCalls);
}
for (const file of files) visitCalls(program.getSourceFile(file));
if (uncalled.size > 0) {
  problems.add(`never called: ${[...uncalled.values()].join(", ")}`);
}

for (const problem of problems) console.log(problem);
console.log(
  `${callable.size} functions and methods, ${problems.size} problems`,
);
process.exitCode = problems.size === 0 ? 0 : 1;
