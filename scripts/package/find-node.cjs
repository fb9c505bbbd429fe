// Prints the path of the Node.js that kubelab runs on. That is the user's own, unless it comes from a Linux
// distribution. Such a build loads further files, so it does not run in the toolbox image.
//
// Node.js cannot be a dependency of the package. npm would link it into the project's node_modules/.bin, and
// all scripts of that project would then run on it.
const [mode] = process.argv.slice(2);

/**
 * Downloads the official build once. All but the toolbox works without it, so a failed download is not
 * repeated.
 */
function portableNode() {
  const { existsSync } = require('node:fs');
  const build = require('./node-builds.json')[`${process.platform}-${process.arch}`];
  if (build === undefined) return process.execPath;
  const cache = `${process.env.XDG_CACHE_HOME || `${require('node:os').homedir()}/.cache`}/kubelab`;
  const folder = require('node:path').resolve(cache, build.spec);
  const path = `${folder}/node`;
  if (existsSync(path)) return path;
  if (existsSync(folder) || mode === '--no-download') return process.execPath;

  process.stderr.write(`kubelab: downloading ${build.spec} into ${cache}\n`);
  try {
    download(build, path);
    return path;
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
      // npm runs in the project for the sake of its .npmrc, but must ignore that it asks for another package
      // manager.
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

const isShared = process.platform === 'linux' && process.config.variables.node_shared;
process.stdout.write(isShared ? portableNode() : process.execPath);
