# Copy to .github/workflows/. Add kq to the devDependencies of your package.json first.
name: test
on: [push, pull_request]
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      # Any test command works: pytest, go test ./..., mvn test.
      - run: npx --no-install kq run --brokers 3 -- npm test
