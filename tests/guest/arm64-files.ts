import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { copyFile, cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { addNode, writeDebianBase } from '../../images/debian-base.ts';
import { writeMachineSettings } from '../../images/npm-settings.ts';
import { buildCommand } from '../../images/docker-build.ts';
import { imageName } from '../../packages/lab/src/drivers/docker/image.ts';
import { buildPackage } from '../../scripts/package/build.ts';
import nodeBuilds from '../../scripts/package/node-builds.json' with { type: 'json' };
import { startEngine } from '../support/engine.ts';
import { execute, must, ROOT } from '../support/lab.ts';
import { ARM64_CPU, withArm64Programs } from './architecture.ts';
import { cached, host } from './cache.ts';
import { makeDisk } from './system-disk.ts';

const NODE = nodeBuilds['linux-arm64'].spec;
const PLATFORM = 'linux/arm64';
const BASE = 'kubelab-guest:base-arm64';
const IMAGE = 'kubelab-guest:arm64';
const BUILD_MS = 3_600_000;

/**
 * Returns a folder with two subfolders: `checkout` has the `node_modules` that the launcher would install on
 * arm64, and `local` has Node and npm.
 */
export async function arm64Dependencies(): Promise<string> {
  const lock = join(ROOT, 'package-lock.json');
  return cached('arm64-dependencies', { lock: await readFile(lock, 'utf8'), NODE }, async (folder) => {
    for (const file of globSync(['package.json', 'package-lock.json', 'packages/*/package.json'], {
      cwd: ROOT,
    }))
      await cp(join(ROOT, file), join(folder, 'checkout', file));
    const modules = join(folder, 'checkout/node_modules');
    const flags = ['--cpu=arm64', '--ignore-scripts', '--include=optional', '--no-audit', '--no-fund'];
    await host('env', '-C', join(folder, 'checkout'), 'npm', 'ci', ...flags);
    const archive = await host('env', '-C', folder, 'npm', 'pack', '--silent', NODE);
    const onlyNode = ['--strip-components=2', 'package/bin/node'];
    await host('tar', '-xzof', join(folder, archive.trim()), '-C', join(modules, '.bin'), ...onlyNode);
    await copyFile(lock, join(modules, '.kubelab-lock'));
    await addNode(join(folder, 'local'), folder, join(modules, '.bin/node'));
  });
}

/**
 * Creates a disk with a Docker data directory that contains the node image, because an emulated `docker load`
 * takes 15 minutes.
 */
export async function makeEngineDisk(disk: string): Promise<void> {
  const name = await imageName();
  const folder = await cached('arm64-engine', { name }, async (into) => {
    const archive = join(into, 'image.tar');
    const stopEngine = await startEngine();
    try {
      await buildArm64Image();
      await host('docker', 'save', '--output', archive, IMAGE);
    } finally {
      await stopEngine();
    }
    await loadInto(join(into, 'data'), archive, name);
    await rm(archive);
    await makeDisk(join(into, 'data'), join(into, 'disk.raw'));
  });
  await host('cp', '--sparse=always', join(folder, 'disk.raw'), disk);
}

/**
 * Loads the image into `dataRoot` and tags it as `name`. It uses a temporary engine that runs no containers
 * and has no network.
 */
async function loadInto(dataRoot: string, archive: string, name: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-engine-'));
  const socket = `--host=unix://${join(folder, 'docker.sock')}`;
  await writeFile(join(folder, 'daemon.json'), '{}');
  const flags = [
    `--config-file=${join(folder, 'daemon.json')}`,
    `--data-root=${dataRoot}`,
    `--exec-root=${join(folder, 'exec')}`,
    `--pidfile=${join(folder, 'pid')}`,
    '--containerd-namespace=kubelab-guest',
    '--storage-driver=overlay2',
    '--bridge=none',
    '--iptables=false',
  ];
  const daemon = spawn('unshare', ['--net', '--mount', 'dockerd', socket, ...flags], { stdio: 'ignore' });
  const exited = once(daemon, 'exit');
  try {
    await eventually('the temporary engine answers', () => host('docker', socket, 'version'), 60_000, 500);
    await host('docker', socket, 'load', '--input', archive);
    await host('docker', socket, 'tag', IMAGE, name);
  } finally {
    daemon.kill();
    await exited;
    await rm(folder, { recursive: true, force: true });
  }
}

/** Builds the node image for arm64 from the ordinary Dockerfile. */
async function buildArm64Image(): Promise<void> {
  const node = join(await arm64Dependencies(), 'local/bin/node');
  // The dashboard and the bundles are the same for every architecture, so they need not be built under
  // emulation.
  await buildPackage();
  const npmUrls = await writeMachineSettings();
  await withArm64Programs(async () => {
    const base = await cached('arm64-base', { node: process.version }, async (folder) => {
      await writeDebianBase(join(folder, 'root.tar'), folder, { architecture: 'arm64', node });
      // Build the base image from a Dockerfile, because older container engines ignore the platform in
      // `docker import`.
      //
      // QEMU_CPU pins the emulated CPU model, because Node.js only uses a compile cache that was created on
      // the same CPU model.
      await writeFile(
        join(folder, 'Dockerfile'),
        `FROM scratch\nADD root.tar /\nENV QEMU_CPU=${ARM64_CPU}\n`,
      );
    });
    await build(base, { dockerfile: 'Dockerfile', image: BASE, base: 'scratch' });
    await build(ROOT, { dockerfile: 'images/Dockerfile', image: IMAGE, base: BASE, npmUrls });
  });
}

async function build(context: string, what: Parameters<typeof buildCommand>[0]): Promise<void> {
  const { words, env } = buildCommand(what, true, process.env);
  const options = { env: { ...env, DOCKER_DEFAULT_PLATFORM: PLATFORM }, timeoutMs: BUILD_MS };
  must(`building ${what.image}`, await execute('env', ['-C', context, 'docker', ...words], options));
}
