import { mkdtempSync } from 'node:fs';
import { copyFile, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { engineUnavailable } from './engine.ts';
import { removeProjectIfKilled } from './if-killed.ts';
import { execute, must, type Outcome, ownName, ROOT, type RunOptions } from './lab.ts';

/** Set `COMPOSE=docker-compose` to test another program. */
export const COMPOSE = process.env.COMPOSE?.split(' ') ?? ['docker', 'compose'];
const COMMAND_MS = 1_200_000;
const PORT_VARIABLES = ['PORT', 'DASHBOARD_PORT', 'WEB_PORT', 'WEB_TLS_PORT', 'REGISTRY_PORT'];

/** Returns the reason why this machine cannot run a Compose lab, or false. */
export async function composeUnavailable(): Promise<string | false> {
  const noEngine = await engineUnavailable();
  if (noEngine !== false) return noEngine;
  return (await execute('docker', ['compose', 'version'])).code !== 0 && 'docker compose is not installed';
}

/** Builds the image that `docker-compose.yml` names, from this checkout. */
export async function buildComposeImage(): Promise<void> {
  const build = [join(ROOT, 'images/build.ts')];
  must('the build', await execute(process.execPath, build, { timeoutMs: COMMAND_MS }));
}

/**
 * A folder with `docker-compose.yml`, whose commands are typed as the manual shows them. The image must
 * exist.
 */
export class ComposeLab {
  readonly folder = mkdtempSync(join(tmpdir(), 'kubelab-compose-'));
  readonly project = ownName('kubelabcompose');
  readonly kubeconfig = join(this.folder, 'lab/kubeconfig');

  /** Chooses a project name and free ports in `.env`, as a user would. */
  static async create(checkout = ROOT): Promise<ComposeLab> {
    const lab = new ComposeLab();
    removeProjectIfKilled(lab.project, lab.folder);
    await lab.useFilesOf(checkout);

    const socket = process.env.DOCKER_HOST?.replace('unix://', '') ?? '/var/run/docker.sock';
    const lines = [`COMPOSE_PROJECT_NAME=${lab.project}`, `DOCKER_SOCKET=${socket}`];
    for (const name of PORT_VARIABLES) lines.push(`KUBELAB_${name}=${await freePort()}`);
    await writeFile(join(lab.folder, '.env'), `${lines.join('\n')}\n`);
    return lab;
  }

  /** Copies the Compose files, as an update of the user's clone would. */
  async useFilesOf(checkout: string): Promise<void> {
    let file = await readFile(join(checkout, 'docker-compose.yml'), 'utf8');
    // No variable changes the ports of etcd.
    for (const port of file.match(/:\d+:2379$/gm) ?? [])
      file = file.replace(port, `:${await freePort()}:2379`);
    await writeFile(join(this.folder, 'docker-compose.yml'), file);
    await copyFile(join(checkout, 'docker-compose.mtu.yml'), join(this.folder, 'docker-compose.mtu.yml'));
  }

  /** Runs a program in the lab's folder. */
  attempt(words: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return execute('env', [`--chdir=${this.folder}`, ...words], { timeoutMs: COMMAND_MS, ...options });
  }

  async run(words: readonly string[], options: RunOptions = {}): Promise<string> {
    return must(words.join(' '), await this.attempt(words, options));
  }

  compose(...words: string[]): Promise<string> {
    return this.run([...COMPOSE, ...words]);
  }

  kubelab(...words: string[]): Promise<string> {
    return this.compose('run', '--rm', 'kubelab', ...words);
  }

  kubectl(...words: string[]): Promise<string> {
    return this.compose('run', '--rm', 'kubectl', ...words);
  }

  async nodesReady(count: number): Promise<void> {
    const areReady = async () => (await this.kubectl('get', 'nodes')).match(/ Ready /g)?.length === count;
    await eventually(`${count} nodes are Ready`, areReady, 300_000, 500);
  }

  async remove(): Promise<void> {
    // With the project's name and no file, Compose also finds the services of inactive profiles.
    await execute('env', ['--chdir=/', 'docker', 'compose', '-p', this.project, 'down', '-v', '--timeout=0']);
    await rm(this.folder, { recursive: true, force: true });
  }
}
