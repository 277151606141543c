// Bundles bundled.cjs as CommonJS, and bundled.mjs as an ES module.

module.exports = ["cjs", "mjs"].map((ending) => ({
  mode: "none",
  target: "node26",
  entry: `./bundled.${ending}`,
  output: {
    path: `${__dirname}/out`,
    filename: `webpack.${ending}`,
    module: ending === "mjs",
  },
  experiments: { outputModule: ending === "mjs" },
}));
