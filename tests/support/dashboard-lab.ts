import { Agent, type AgentOptions, request } from 'node:https';
import type { IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { loadKubeconfig } from '@kubelab/client';
import { eventually } from '@kubelab/component-base/testing';
import { SESSION_NAME } from '@kubelab/ui-common/channel';
import type { Browser, Page } from 'playwright-core';
import { findBrowser, launchBrowser, openPage } from './browser.ts';
import { TestLab } from './lab.ts';

export const NEEDS_BROWSER = { skip: findBrowser() === undefined && 'no Chromium on PATH' };
/** An action that is quick on an idle machine may take a minute on a busy one. */
export const WAIT_MS = 60_000;

export interface ApiObject {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly generation?: number;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: {
    readonly replicas?: number;
    readonly nodeName?: string;
    readonly schedulerName?: string;
  } & Readonly<Record<string, unknown>>;
  readonly status?: {
    readonly observedGeneration?: number;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
  readonly data?: Readonly<Record<string, string>>;
}

export const soon = <T>(what: string, check: () => Promise<T> | T) => eventually(what, check, WAIT_MS, 100);

/** A lab and a browser, with direct access to the API as a second opinion. */
export class DashboardLab extends TestLab {
  /** Uncaught errors, crashed views and violations of the Content-Security-Policy, in any of the pages. */
  readonly problems: string[] = [];
  override leavesFaults = true;
  #browser: Browser | undefined;
  #api: { readonly server: string; readonly agent: Agent } | undefined;

  async up(flags: readonly string[] = ['--light', '--driver=hollow', '--nodes=1']): Promise<void> {
    await this.ok(['up', ...flags], { timeoutMs: 240_000 });
    const { servers, ca, cert, key } = await loadKubeconfig(this.kubeconfig, { userAgent: 'test' });
    this.#api = {
      server: servers[0] ?? '',
      agent: new Agent({ ca, cert, key, keepAlive: true } as AgentOptions),
    };
  }

  /** Opens the dashboard in a new browser profile, as the administrator or with a token. */
  async open(token?: string): Promise<Page> {
    this.#browser ??= await launchBrowser(findBrowser() ?? '');
    const page = await openPage(this.#browser, (await this.ok(['open'])).trim(), { reducedMotion: 'reduce' });
    page.setDefaultTimeout(WAIT_MS);
    page.on('pageerror', (error) => this.problems.push(error.stack ?? error.message));
    page.on('console', (message) => {
      if (
        message.type() === 'error' &&
        !/^(Failed to load resource|WebSocket connection)/.test(message.text())
      )
        this.problems.push(message.text());
    });
    if (token === undefined) return page;

    await page.evaluate(`fetch('/session', {
      method: 'POST',
      headers: { 'content-type': 'application/json', '${SESSION_NAME}': localStorage['${SESSION_NAME}'] },
      body: JSON.stringify({ token: '${token}' }),
    }).then(({ headers }) => localStorage.setItem('${SESSION_NAME}', headers.get('${SESSION_NAME}')))`);
    await page.reload();
    return page;
  }

  /**
   * Sends a request as the administrator. A PATCH is a merge patch. Returns undefined if nothing is found.
   */
  async api<T = ApiObject>(method: string, path: string, body?: object): Promise<T | undefined> {
    const { server, agent } = this.#api ?? {};
    const headers = { 'content-type': `application/${method === 'PATCH' ? 'merge-patch+' : ''}json` };
    const response = await new Promise<IncomingMessage>((resolve, reject) =>
      request(`${server}${path}`, { method, agent, headers }, resolve)
        .once('error', reject)
        .end(body && JSON.stringify(body)),
    );

    const { statusCode = 0 } = response;
    const answer = (await json(response)) as T & { message?: string };
    if (statusCode < 300) return answer;
    if (statusCode === 404 && (method === 'GET' || method === 'DELETE')) return undefined;
    throw new Error(`${method} ${path}: ${statusCode} ${answer.message}`);
  }

  async list<T = ApiObject>(path: string): Promise<T[]> {
    return (await this.api<{ items: T[] }>('GET', path))?.items ?? [];
  }

  /** Returns the token of a new ServiceAccount that has a ClusterRole in its own namespace only. */
  async tokenFor(namespace: string, role: string): Promise<string> {
    const [metadata, rbac] = [{ name: role }, 'rbac.authorization.k8s.io'];
    const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
    await this.api('POST', accounts, { metadata });
    await this.api('POST', `/apis/${rbac}/v1/namespaces/${namespace}/rolebindings`, {
      metadata,
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: role },
      subjects: [{ kind: 'ServiceAccount', namespace, name: role }],
    });

    const made = await this.api<{ status: { token: string } }>('POST', `${accounts}/${role}/token`, {
      spec: {},
    });
    return made?.status.token ?? '';
  }

  override async remove(): Promise<void> {
    await this.#browser?.close();
    this.#api?.agent.destroy();
    await super.remove();
  }
}

export function go(page: Page, hash: string): Promise<unknown> {
  return page.evaluate(`location.hash = ${JSON.stringify(`#/${hash}`)}`);
}

export function deployment(name: string, replicas: number, container: object = {}) {
  const labels = { app: name };
  const template = {
    metadata: { labels },
    spec: { containers: [{ name: 'web', image: 'web:1', ...container }] },
  };
  return { metadata: { name }, spec: { replicas, selector: { matchLabels: labels }, template } };
}

/** Defines a namespaced custom resource. By default, its objects can have any content. */
export function definition(
  group: string,
  kind: string,
  schema: object = { 'x-kubernetes-preserve-unknown-fields': true },
) {
  const plural = `${kind.toLowerCase()}s`;
  const version = {
    name: 'v1',
    served: true,
    storage: true,
    schema: { openAPIV3Schema: { type: 'object', ...schema } },
  };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: { group, names: { plural, kind }, scope: 'Namespaced', versions: [version] },
  };
}

export const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
