import assert from 'node:assert/strict';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { after, before, suite, test } from 'node:test';
import { createAuthority, issueCertificate, type KeyPair } from '@kubelab/pki';
import { eventually } from '@kubelab/component-base/testing';
import { Harness } from '../testing/harness.ts';

interface Converted {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Record<string, unknown>;
  readonly spec: { readonly host?: string; readonly address?: string };
}
interface Review {
  readonly request: {
    readonly uid: string;
    readonly desiredAPIVersion: string;
    readonly objects: Converted[];
  };
}

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const NAME = 'sites.stable.example.com';
const sites = (version: string) => `/apis/stable.example.com/${version}/namespaces/default/sites`;

/** Converts between the two versions: the v1 field `host` is named `address` in v2. */
function convert(object: Converted, apiVersion: string): object {
  const text = object.spec.host ?? object.spec.address;
  return { ...object, apiVersion, spec: apiVersion.endsWith('/v1') ? { host: text } : { address: text } };
}

const honest = ({ request: { uid, desiredAPIVersion, objects } }: Review): object => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'ConversionReview',
  response: {
    uid,
    result: { status: 'Success' },
    convertedObjects: objects.map((object) => convert(object, desiredAPIVersion)),
  },
});

suite('conversion webhooks', () => {
  let api: Harness;
  let hook: Server;
  let authority: KeyPair;
  let answer: (review: Review) => object | string = honest;

  before(async () => {
    authority = await createAuthority('hooks', Date.now());
    const names = { commonName: 'converter', usages: ['server'], ipAddresses: ['127.0.0.1'] } as const;
    hook = createServer(await issueCertificate(authority, names, Date.now()), (request, response) => {
      const chunks: Buffer[] = [];
      request.on('data', (chunk: Buffer) => chunks.push(chunk));
      request.on('end', () => {
        const said = answer(JSON.parse(Buffer.concat(chunks).toString()) as Review);
        response.end(typeof said === 'string' ? said : JSON.stringify(said));
      });
    });
    await new Promise<void>((resolve) => hook.listen(0, '127.0.0.1', resolve));
    api = await Harness.start();
    await api.make(CRDS, definition('v1'));
    await eventually('v1 is served', async () => (await api.ask(`GET ${sites('v1')}`)).code === 200);
  });
  after(async () => {
    await api.stop();
    hook.closeAllConnections();
    hook.close();
  });

  function definition(storage: 'v1' | 'v2') {
    const version = (name: string, field: string) => ({
      name,
      served: true,
      storage: name === storage,
      selectableFields: [{ jsonPath: `.spec.${field}` }],
      schema: {
        openAPIV3Schema: {
          type: 'object',
          properties: { spec: { type: 'object', properties: { [field]: { type: 'string' } } } },
        },
      },
    });
    const { port } = hook.address() as AddressInfo;
    return {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: NAME },
      spec: {
        group: 'stable.example.com',
        scope: 'Namespaced',
        names: { plural: 'sites', kind: 'Site' },
        versions: [version('v1', 'host'), version('v2', 'address')],
        conversion: {
          strategy: 'Webhook',
          webhook: {
            conversionReviewVersions: ['v1'],
            clientConfig: {
              url: `https://127.0.0.1:${port}/convert`,
              caBundle: Buffer.from(authority.cert).toString('base64'),
            },
          },
        },
      },
    };
  }
  const storedVersion = async (name: string): Promise<string> => {
    const { kvs } = await api.store.range({ key: `/registry/stable.example.com/sites/default/${name}` });
    return (JSON.parse(Buffer.from(kvs[0]?.value ?? []).toString()) as Converted).apiVersion;
  };

  test('an object is converted when it is written, read, listed, patched and watched', async () => {
    const made = await api.make(sites('v2'), {
      kind: 'Site',
      metadata: { name: 'a' },
      spec: { address: 'x.example' },
    });
    assert.deepEqual(made.spec, { address: 'x.example' });
    assert.deepEqual((await api.ask(`GET ${sites('v1')}/a`)).json.spec, { host: 'x.example' });
    const type = 'application/merge-patch+json';
    const patched = await api.ask(`PATCH ${sites('v2')}/a`, {
      body: { spec: { address: 'y.example' } },
      type,
    });
    assert.deepEqual(patched.json.spec, { address: 'y.example' });
    assert.deepEqual((await api.ask(`GET ${sites('v1')}`)).json.items[0].spec, { host: 'y.example' });
  });

  test('list, watch and deletecollection can select by a field of a non-storage version', async () => {
    const selected = `${sites('v2')}?fieldSelector=spec.address=here`;
    const { metadata } = await api.make(sites('v2'), {
      kind: 'Site',
      metadata: { name: 'in' },
      spec: { address: 'here' },
    });
    await api.make(sites('v2'), { kind: 'Site', metadata: { name: 'out' }, spec: { address: 'there' } });
    const names = async (line: string) =>
      (await api.ask(line)).json.items.map((item: Converted) => item.metadata['name']);
    assert.deepEqual(await names(`GET ${selected}`), ['in']);

    const watch = await api.raw(`GET ${selected}&watch=1&resourceVersion=${metadata.resourceVersion}`);
    assert.equal(watch.kind, 'watch');
    const patch = (name: string, body: object) =>
      api.ask(`PATCH ${sites('v1')}/${name}`, { body, type: 'application/merge-patch+json' });
    await patch('in', { metadata: { labels: { a: 'b' } } });
    await patch('in', { spec: { host: 'there' } });
    await patch('out', { spec: { host: 'here' } });
    assert.deepEqual(await names(`DELETE ${selected}`), ['out']);
    const seen: string[] = [];
    while (seen.length < 4) {
      await watch.watcher.wait();
      for (const event of watch.watcher.take())
        seen.push(`${event.type} ${'entry' in event ? event.entry.name : ''}`);
    }
    assert.deepEqual(seen, ['MODIFIED in', 'DELETED in', 'ADDED out', 'DELETED out']);
    watch.watcher.close('stopped');
    assert.equal((await api.ask(`DELETE ${sites('v1')}/in`)).code, 200);
  });

  test('if a conversion webhook fails, returns an invalid response or drops objects, the error says why', async () => {
    const reasons: [(review: Review) => object | string, RegExp][] = [
      [() => 'no json', /failed: .*json parse error/],
      [
        () => ({}),
        /expected webhook response of apiextensions.k8s.io\/v1, Kind=ConversionReview, got , Kind=/,
      ],
      [(review) => ({ ...honest(review), response: undefined }), /failed: no response provided/],
      [(review) => changed(review, { uid: 'other' }), /failed: expected response\.uid="[^"]+", got "other"/],
      [
        (review) => changed(review, { result: { status: 'Failure', message: 'too old' } }),
        /failed: too old$/,
      ],
      [(review) => changed(review, { result: {} }), /failed: response\.result\.status was '', not 'Success'/],
      [(review) => changed(review, { convertedObjects: [] }), /returned 0 objects, expected 1/],
      [renamed({ metadata: { name: 'b' } }), /at index 0: must have the same name: a != b/],
      [renamed({ kind: 'Page' }), /at index 0: invalid kind \(expected Site, received Page\)/],
      [
        renamed({ apiVersion: 'v9' }),
        /invalid groupVersion \(expected stable.example.com\/v2, received v9\)/,
      ],
    ];
    const before = await api.ask(`GET ${sites('v2')}/a`);
    assert.equal(before.code, 200, 'it was converted before');
    try {
      for (const [wrong, message] of reasons) {
        answer = wrong;
        const { code, json } = await api.ask(`GET ${sites('v2')}/a`);
        assert.equal(code, 500);
        assert.match(json.message, /conversion webhook for stable.example.com\/v1, Kind=Site /);
        assert.match(json.message, message);
      }
      const type = 'application/merge-patch+json';
      const body = { metadata: { labels: { b: 'c' } } };
      const object = { ...before.json, metadata: { ...before.json.metadata, labels: { b: 'c' } } };
      const refused: [string, object?][] = [
        [`GET ${sites('v2')}`],
        [`PUT ${sites('v2')}/a`, { body: object }],
        [`PATCH ${sites('v2')}/a`, { body, type }],
        [`DELETE ${sites('v2')}/a`],
        [`DELETE ${sites('v2')}`],
      ];
      for (const [request, given] of refused) {
        const { code, json } = await api.ask(request, given);
        assert.equal(code, 500, request);
        assert.match(json.message, /conversion webhook for /, request);
      }
      const watch = await api.raw(`GET ${sites('v2')}?watch=1`);
      if (watch.kind !== 'watch') throw new Error('no watch');
      await watch.watcher.wait();
      const [event] = watch.watcher.take();
      assert.equal(event?.type, 'ERROR');
      assert.match(event.status.message ?? '', /conversion webhook for /);
      assert.notEqual(watch.watcher.ended, undefined);
      assert.equal((await api.ask(`GET ${sites('v1')}/a`)).code, 200, 'the stored version needs no webhook');
    } finally {
      answer = honest;
    }
    assert.equal((await api.ask(`GET ${sites('v2')}/a`)).code, 200, 'the webhook is back');
  });

  test('rewriting objects migrates them to the new storage version, so the old one can be removed', async () => {
    const put = async (served: readonly string[]) => {
      const { metadata } = (await api.ask(`GET ${CRDS}/${NAME}`)).json;
      const { spec, ...rest } = definition('v2');
      const versions = spec.versions.filter(({ name }) => served.includes(name));
      return api.ask(`PUT ${CRDS}/${NAME}`, { body: { ...rest, metadata, spec: { ...spec, versions } } });
    };
    assert.equal((await put(['v1', 'v2'])).code, 200);
    const status = async () => (await api.ask(`GET ${CRDS}/${NAME}`)).json.status.storedVersions as string[];
    await eventually('both are stored', async () => (await status()).join() === 'v1,v2');
    assert.equal(await storedVersion('a'), 'stable.example.com/v1');
    const { json } = await api.ask(`GET ${sites('v2')}/a`);
    const again = await api.ask(`PUT ${sites('v2')}/a`, { body: json });
    assert.equal(again.code, 200);
    assert.equal(await storedVersion('a'), 'stable.example.com/v2');

    const early = await put(['v2']);
    assert.equal(early.code, 422);
    assert.match(
      early.json.message,
      /status\.storedVersions\[0\]: Invalid value: "v1": missing from spec\.versions/,
    );
    const type = 'application/merge-patch+json';
    const body = { status: { storedVersions: ['v2'] } };
    assert.equal((await api.ask(`PATCH ${CRDS}/${NAME}/status`, { body, type })).code, 200);
    assert.equal((await put(['v2'])).code, 200);
    await eventually('v1 is gone', async () => (await api.ask(`GET ${sites('v1')}/a`)).code === 404);
    assert.deepEqual((await api.ask(`GET ${sites('v2')}/a`)).json.spec, { address: 'y.example' });
  });

  const patchDefinition = async (spec: object) => {
    const { code } = await api.ask(`PATCH ${CRDS}/${NAME}`, {
      body: { spec },
      type: 'application/merge-patch+json',
    });
    assert.equal(code, 200);
  };
  const terminating = async (): Promise<string> => {
    const { code, json } = await api.ask(`GET ${CRDS}/${NAME}`);
    if (code === 404) return 'gone';
    const { reason, message } = json.status.conditions.at(-1);
    return `${reason}: ${message}`;
  };

  test("a CRD's deletion is blocked while its objects cannot be converted, and a condition names the failing webhook", async () => {
    await api.make(sites('v2'), {
      kind: 'Site',
      metadata: { name: 'held', finalizers: ['example.com/hold'] },
      spec: {},
    });
    await patchDefinition(definition('v1').spec);
    answer = () => 'no json';
    await api.ask(`DELETE ${CRDS}/${NAME}`);
    const failed = /^InstanceDeletionFailed: could not list instances: conversion webhook for .* failed/;
    await eventually('it has failed', async () => failed.test(await terminating()));
    assert.equal(await storedVersion('a'), 'stable.example.com/v2');
    answer = honest;
    await eventually('it waits', async () => (await terminating()).startsWith('InstanceDeletionInProgress'));
    const body = { metadata: { finalizers: null } };
    await api.ask(`PATCH ${sites('v1')}/held`, { body, type: 'application/merge-patch+json' });
    await eventually('it is gone', async () => (await terminating()) === 'gone');
  });

  test('objects in the storage version are deleted without the webhook, even if no version is served', async () => {
    await api.make(CRDS, definition('v2'));
    await eventually('v2 is served', async () => (await api.ask(`GET ${sites('v2')}`)).code === 200);
    await api.make(sites('v2'), { kind: 'Site', metadata: { name: 'a' }, spec: {} });
    answer = () => 'no json';
    await patchDefinition({
      versions: definition('v2').spec.versions.map((one) => ({ ...one, served: false })),
    });
    await api.ask(`DELETE ${CRDS}/${NAME}`);
    await eventually('it is gone', async () => (await terminating()) === 'gone');
    const { kvs } = await api.store.range({ key: '/registry/stable.example.com/sites/default/a' });
    assert.deepEqual(kvs, []);
  });

  function changed(review: Review, response: object): object {
    const said = honest(review) as { response: object };
    return { ...said, response: { ...said.response, ...response } };
  }

  function renamed(change: Partial<Converted>): (review: Review) => object {
    return (review) => {
      const { objects, desiredAPIVersion } = review.request;
      const convertedObjects = objects.map((object) => ({
        ...convert(object, desiredAPIVersion),
        ...change,
        metadata: { ...object.metadata, ...change.metadata },
      }));
      return changed(review, { convertedObjects });
    };
  }
});
