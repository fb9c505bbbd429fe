import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '@kubelab/component-base/testing';
import { parse } from 'yaml';
import type { TestLab } from './lab.ts';

const PROMETHEUS = '/usr/bin/prometheus';
/** The reason to skip a test, or false if Debian's Prometheus is installed. */
export const NO_PROMETHEUS = !existsSync(PROMETHEUS) && 'prometheus is not installed';

const ROLE = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: prometheus}
rules:
- {apiGroups: [""], resources: [nodes, nodes/metrics], verbs: [get, list, watch]}
- {nonResourceURLs: [/metrics], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: prometheus}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus}
subjects: [{kind: ServiceAccount, name: prometheus, namespace: default}]
`;

interface Target {
  readonly labels: { readonly job: string; readonly instance: string };
  readonly health: string;
  readonly lastError: string;
}

interface Sample {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [seconds: number, value: string];
}

interface Job {
  readonly job_name: string;
  readonly static_configs: readonly { readonly targets: readonly string[] }[];
}

/** Scrapes a lab with the configuration from `kubelab prometheus` and a service account's token. */
export class TestPrometheus {
  readonly #lab: TestLab;
  #process: ChildProcess | undefined;
  #port = 0;
  #jobs: readonly Job[] = [];

  constructor(lab: TestLab) {
    this.#lab = lab;
  }

  async start(): Promise<void> {
    const lab = this.#lab;
    await lab.kubectlOk(['apply', '-f', '-'], { input: ROLE });
    const folder = join(lab.home, 'prometheus');
    await mkdir(folder, { mode: 0o700 });
    const [token, config] = [join(folder, 'token'), join(folder, 'prometheus.yml')];
    await writeFile(token, await lab.kubectlOk(['create', 'token', 'prometheus']));
    const text = await lab.ok(['prometheus', '--token-file', token]);
    this.#jobs = (parse(text) as { scrape_configs: Job[] }).scrape_configs;
    await writeFile(config, `global: {scrape_interval: 5s, scrape_timeout: 5s}\n${text}`);
    this.#port = await freePort();
    const words = [`--config.file=${config}`, `--storage.tsdb.path=${folder}/data`];
    this.#process = spawn(PROMETHEUS, [...words, `--web.listen-address=127.0.0.1:${this.#port}`], {
      stdio: 'ignore',
    });
  }

  stop(): void {
    this.#process?.kill();
  }

  /** Returns the addresses of a job's targets, in the order of the lab's members. */
  configuredTargets(job: string): readonly string[] {
    return this.#jobs.find(({ job_name }) => job_name === job)?.static_configs[0]?.targets ?? [];
  }

  async targets(): Promise<readonly Target[]> {
    return (await this.#get<{ activeTargets: Target[] }>('targets')).activeTargets;
  }

  async query(query: string): Promise<readonly Sample[]> {
    return (await this.#get<{ result: Sample[] }>(`query?query=${encodeURIComponent(query)}`)).result;
  }

  async #get<T>(path: string): Promise<T> {
    const response = await fetch(`http://127.0.0.1:${this.#port}/api/v1/${path}`);
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return ((await response.json()) as { data: T }).data;
  }
}
