/** Keeps a node's DNS server in step with the Deployment `coredns` and the ConfigMaps that it mounts. */
import { isDeepStrictEqual } from 'node:util';
import { ConfigMap, Deployment } from '@kubelab/api';
import {
  COREDNS,
  defaultCorefile,
  isNodeDnsDeployment,
  requestedRestart,
  restartedCondition,
} from '@kubelab/api/cluster-dns';
import type { EventRecorder, InformerFactory, KubeClient } from '@kubelab/client';
import { errorMessage, rfc3339 } from '@kubelab/component-base';
import { FAILED_RELOADS } from './chain.ts';
import { type PodFiles, podFiles } from './core/pod-files.ts';
import { NodeServer } from './node-server.ts';
import type { ServerDeps } from './plugins/plugin.ts';
import { SYNC_MS } from './view.ts';

const KEY = `${COREDNS.namespace}/${COREDNS.name}`;
const RETRY_MS = 2000;
const RESTART_MS = 30_000;

export interface FollowDeps extends Omit<ServerDeps, 'cluster' | 'onLoop'> {
  readonly client: KubeClient;
  readonly events: EventRecorder;
  readonly signal: AbortSignal;
  readonly domain: string;
  readonly nodeName: string | undefined;
  createInformers(): InformerFactory;
}

/**
 * Starts a server, and resolves when it can answer. The returned function gives the server that is current.
 */
export async function followConfig(deps: FollowDeps): Promise<() => NodeServer> {
  const { client, events, log, clock, metrics, signal, nodeName } = deps;
  const informers = deps.createInformers();
  const only = { namespace: COREDNS.namespace, fieldSelector: `metadata.name=${COREDNS.name}` };
  const maps = informers.filtered(ConfigMap, { namespace: COREDNS.namespace });
  const deployments = informers.filtered(Deployment, only);
  informers.start(signal);

  const fallback = defaultCorefile(deps.domain);
  const findMap = (name: string) => maps.get(`${COREDNS.namespace}/${name}`);
  const wantedFiles = () => podFiles(deployments.get(KEY)?.spec.template.spec, findMap, fallback);
  const wantedRestart = () => {
    const deployment = deployments.get(KEY);
    return deployment !== undefined && isNodeDnsDeployment(deployment)
      ? requestedRestart(deployment)
      : undefined;
  };
  function warn(reason: string, message: string): void {
    log.warn(message);
    const map = maps.get(KEY);
    if (map !== undefined) events.event(map, 'Warning', reason, message);
  }
  const newServer = () =>
    new NodeServer({ ...deps, onLoop: (message) => warn('ForwardingLoop', message) }, deps.createInformers());

  async function load(into: NodeServer, files: PodFiles): Promise<boolean> {
    try {
      for (const notice of await into.load(files))
        warn('EditHasNoEffect', `A part of the Corefile has no effect: ${notice}.`);
      return true;
    } catch (error) {
      metrics.add(FAILED_RELOADS, {});
      warn('InvalidCorefile', `plugin/reload: Corefile changed but reload failed: ${errorMessage(error)}`);
      return false;
    }
  }

  let server = newServer();
  signal.addEventListener('abort', () => server.stop());
  await Promise.all([
    server.waitForSync(signal),
    Promise.race([informers.waitForSync(signal), clock.sleep(SYNC_MS, signal)]),
  ]);
  let applied = { files: wantedFiles(), restart: wantedRestart(), isValid: true };
  applied.isValid = await load(server, applied.files);
  // There is no earlier Corefile to keep, so use the default one, unless that would drop access rules.
  if (!applied.isValid && !applied.files.texts.values().some((text) => /^\s*acl\b/m.test(text)))
    await load(
      server,
      podFiles(undefined, () => undefined, fallback),
    );

  /** As in a rolling update, the old server answers until the new one is ready. The sockets stay open. */
  async function restart(files: PodFiles): Promise<void> {
    log.info('restarting, as the Deployment coredns requests');
    const next = newServer();
    try {
      await Promise.race([next.waitForSync(signal), clock.sleep(RESTART_MS, signal)]);
      if (!next.hasSynced()) throw new Error('plugin/ready: Still waiting on: "kubernetes"');
      await next.load(files);
      signal.throwIfAborted();
    } catch (error) {
      next.stop();
      throw error;
    }
    server.stop();
    server = next;
    log.info('restarted');
  }

  async function sync(): Promise<void> {
    const [files, wanted] = [wantedFiles(), wantedRestart()];
    if (!isDeepStrictEqual(files, applied.files)) {
      applied = { ...applied, files, isValid: await load(server, files) };
      if (applied.isValid) log.info('Reloading complete');
    }
    // With an invalid Corefile the rollout does not finish, as if the new pods were crash-looping.
    if (wanted === undefined || !applied.isValid) return;
    if (wanted !== applied.restart) {
      await restart(files);
      applied.restart = wanted;
    }
    if (nodeName === undefined) return;
    const condition = restartedCondition(nodeName, wanted);
    if (deployments.get(KEY)?.status?.conditions?.some(({ message }) => message === condition.message))
      return;
    const status = { conditions: [{ ...condition, lastUpdateTime: rfc3339(clock.now()) }] };
    await client.patch(Deployment, COREDNS, { status }, { type: 'strategic', subresource: 'status' });
  }

  let isDirty = false;
  let isSyncing = false;
  async function syncAll(): Promise<void> {
    isSyncing = true;
    while (isDirty && !signal.aborted) {
      isDirty = false;
      await sync().catch(async (err: unknown) => {
        if (signal.aborted) return;
        log.warn('failed to complete the restart', { err });
        isDirty = true;
        await clock.sleep(RETRY_MS);
      });
    }
    isSyncing = false;
  }
  function onChange(): void {
    isDirty = true;
    if (!isSyncing) void syncAll();
  }
  const handler = { onAdd: onChange, onUpdate: onChange, onDelete: onChange };
  maps.addHandler(handler);
  deployments.addHandler(handler);
  onChange();
  return () => server;
}
