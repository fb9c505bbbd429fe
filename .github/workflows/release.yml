name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    name: Test and pack
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # The release check installs from this clone's git URL, and the gate runs the last release's code.
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - name: Check that the tag is the package's version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: ./kubelab version
      # This leaves the archive that it has tested in the checkout.
      - run: npm run release:check
      - name: Copy the version's changelog entries, with absolute links
        run: |
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { wanted = $2 == version; next } wanted' CHANGELOG.md |
            sed -E "s|\]\(([^):]+)\)|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1)|g" >"$RUNNER_TEMP/notes.md"
          cp kubelab-*.tgz "$RUNNER_TEMP"
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: |
            ${{ runner.temp }}/kubelab-*.tgz
            ${{ runner.temp }}/notes.md
          if-no-files-found: error
      # This comes last, because it runs as root and leaves files that belong to root.
      - run: sudo --preserve-env=CI env "PATH=$PATH" .ci/run

  # Only this job can write to the repository, and it runs none of kubelab's code or dependencies.
  draft:
    name: Draft the release
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" kubelab-*.tgz --draft --verify-tag --title "kubelab ${GITHUB_REF_NAME#v}" --notes-file notes.md
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
