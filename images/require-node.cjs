// The first step of the image build. A base image with an older Node.js would build, and the lab would only
// fail after its working containers had been replaced. This file is CommonJS, so that any Node.js runs it.
if (Number.parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(
    `Error: the base image has Node.js ${process.versions.node}, but kubelab needs 26 or later.\n` +
      'Remove NODE_BASE from .env and from your shell, or set it to a mirror of node:26-trixie-slim.\n' +
      'If you cannot reach a registry, then run "npm run images" in the clone to build a new base image.\n',
  );
  process.exitCode = 1;
}
