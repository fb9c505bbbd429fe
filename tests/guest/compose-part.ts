import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { ROOT } from '../support/lab.ts';
import { Cluster, soon } from './cluster.ts';
import type { Guest } from './guest.ts';
import { checkDown, checkFirewallAndPlug, checkPods, type GuestLab } from './lab-checks.ts';
import { step } from './steps.ts';
import { USER } from './system-disk.ts';

/**
 * Longer timeouts for the emulated guest. With the settings in docker-compose.yml, a component counts as dead
 * after three seconds, and emulated components often stall for that long.
 */
const PATIENT: Readonly<Record<string, string>> = {
  '--heartbeat-interval': '1000',
  '--election-timeout': '10000',
  '--leader-elect-lease-duration': '90s',
  '--leader-elect-renew-deadline': '60s',
  '--leader-elect-retry-period': '10s',
  '--node-lease-duration-seconds': '40',
  '--node-monitor-period': '5s',
  '--node-monitor-grace-period': '50s',
  '--node-startup-grace-period': '300s',
  '--default-not-ready-toleration-seconds': '300',
};

/** Returns an override file for `docker-compose.yml` that only changes the timing flags in `PATIENT`. */
function patientOverride(): string {
  const text = readFileSync(join(ROOT, 'docker-compose.yml'), 'utf8');
  const { services } = parse(text, { merge: true, maxAliasCount: -1 }) as {
    services: Record<string, { command?: string[] }>;
  };
  const patient = (word: string) =>
    word.replace(/^(.*?)=(.*)$/, (_, flag: string, value: string) => `${flag}=${PATIENT[flag] ?? value}`);
  const changed = Object.entries(services).map(([name, { command }]) => [
    name,
    { command: command?.map(patient) },
  ]);
  return JSON.stringify({ services: Object.fromEntries(changed) });
}

const DEMO = '--namespace=kubelab-demo';

/** Defines the tests for the full lab in `docker-compose.yml`. */
export function composePart(guest: Guest): void {
  const cluster = new Cluster(guest);
  const lab: GuestLab = {
    guest,
    cluster,
    login: USER.name,
    nodes: 3,
    nodeMemoryMi: 4096,
    up: 'docker compose up --detach',
    printKubeconfig: 'cat lab/kubeconfig',
    start: 'docker compose up --detach',
    down: 'docker compose down --volumes',
  };

  /**
   * Sends requests to the demo's frontend until a response includes data from the counter backend. Returns
   * that data.
   */
  const visit = () =>
    soon('the demo counts a visit', async () => {
      const text = await guest.ok(
        USER.name,
        'curl -fsS --max-time 20 http://demo.kubelab.localhost:6080/visit',
      );
      return (JSON.parse(text) as { counter: { node: string; count: number } | null }).counter;
    });

  step('the node image is loaded from the host', async () => {
    await guest.loadImage();
    await guest.ok(USER.name, 'cat >docker-compose.override.yml', { input: patientOverride() });
  });
  checkPods(lab);
  checkFirewallAndPlug(lab);

  step('the demo starts without a registry', async () => {
    await guest.ok(USER.name, './kubelab demo --wait 15m');
    await cluster.readyPods(4, DEMO);
  });

  step(
    "after docker kill of the counter's node, the demo's pods are Ready on the others and it counts on",
    async () => {
      const { node, count } = await visit();
      await guest.ok(USER.name, `docker kill "$(docker compose ps --quiet ${node})"`);
      await cluster.readyPods(4, DEMO, `--field-selector=spec.nodeName!=${node}`);
      const next = await visit();
      assert.notEqual(next.node, node);
      assert.ok(next.count > count, `${next.count} follows ${count}`);
    },
  );

  checkDown(lab);
}
