// Prints the path of the Node.js that an installed kubelab runs on: the user's own if it is new enough, and
// otherwise one that is downloaded once with npm. This file must run on Node.js 18.
//
// Node.js cannot be a dependency of the package. npm would link it into the project's node_modules/.bin, and all
// scripts of that project would then run on it.
const [major, minor] = process.versions.node.split('.').map(Number);
const [cache, mode] = process.argv.slice(2);

function ownNode({ isOptional = false } = {}) {
  const { statSync } = require('node:fs');
  const machine = `${process.platform}-${process.arch}`;
  const build = require('./node-builds.json')[machine];
  if (build === undefined && isOptional) return process.execPath;
  if (build === undefined) throw new Error(`npm has no build for ${machine}`);
  const path = require('node:path').resolve(cache, build.spec, 'node');
  if (statSync(path, { throwIfNoEntry: false }) !== undefined) return path;
  const hasTried = statSync(require('node:path').dirname(path), { throwIfNoEntry: false }) !== undefined;
  if (isOptional && (hasTried || mode === '--no-download')) return process.execPath;
  if (mode === '--no-download') process.exit(1);
  process.stderr.write(`kubelab: downloading ${build.spec} into ${cache}\n`);
  download(build, path);
  return path;
}

/**
 * A distribution's Node.js is a shared library that loads further files, so it does not run in the toolbox image.
 * All else works with it, so it is used if the download has failed once.
 */
function portableNode() {
  if (process.platform !== 'linux' || !process.config.variables.node_shared) return process.execPath;
  try {
    return ownNode({ isOptional: true });
  } catch (error) {
    process.stderr.write(`kubelab: continuing with ${process.execPath}: ${error.message}\n`);
    return process.execPath;
  }
}

/** The program gets its name only when it is complete, so interrupted and concurrent downloads do no harm. */
function download({ spec, integrity }, path) {
  const { execFileSync } = require('node:child_process');
  const { createHash } = require('node:crypto');
  const fs = require('node:fs');
  const run = (program, ...words) => execFileSync(program, words, { stdio: ['ignore', 'ignore', 'inherit'] });
  fs.mkdirSync(require('node:path').dirname(path), { recursive: true });
  const draft = fs.mkdtempSync(`${path}-`);
  try {
    run(
      'npm',
      'pack',
      spec,
      '--pack-destination',
      draft,
      '--prefer-offline',
      '--no-dry-run',
      // npm runs in the project for the sake of its .npmrc, but must ignore that it asks for another package manager.
      '--force',
      '--loglevel=error',
    );
    const archive = `${draft}/${fs.readdirSync(draft)[0]}`;
    if (`sha512-${createHash('sha512').update(fs.readFileSync(archive)).digest('base64')}` !== integrity)
      throw new Error(`${spec} has the wrong checksum`);
    run('tar', '-xzof', archive, '-C', draft, '--strip-components=2', 'package/bin/node');
    // Alpine and NixOS lack the dynamic loader that this build needs.
    run(`${draft}/node`, '--version');
    fs.renameSync(`${draft}/node`, path);
  } finally {
    for (const name of fs.readdirSync(draft)) fs.unlinkSync(`${draft}/${name}`);
    fs.rmdirSync(draft);
  }
}

try {
  process.stdout.write(major > 24 || (major === 24 && minor >= 12) ? portableNode() : ownNode());
} catch (error) {
  process.stderr.write(
    `kubelab: could not install Node.js 24: ${error.message}\n` +
      `Try again, or install Node.js 24.12 or later yourself (you have ${process.versions.node}).\n`,
  );
  process.exitCode = 1;
}
