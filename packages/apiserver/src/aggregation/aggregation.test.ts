import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { wholeBody } from '../core/large-body.ts';
import type { ApiResponse } from '../request/messages.ts';
import { fileWith } from '../testing/files.ts';
import { Harness } from '../testing/harness.ts';
import { startAggregatedServer, type AggregatedServer } from '../testing/start-aggregated-server.ts';

const SERVICES = '/apis/apiregistration.k8s.io/v1/apiservices';
const FLOWERS = '/apis/wardle.example.com/v1alpha1/namespaces/default/flowers';
const NAME = 'v1alpha1.wardle.example.com';
let api: Harness;
let wardle: AggregatedServer;

interface Condition {
  readonly status: string;
  readonly reason: string;
}

async function availability(status: string): Promise<Condition> {
  for (let i = 0; i < 400; i++) {
    const { json } = await api.ask(`GET ${SERVICES}/${NAME}`);
    const found = json.status?.conditions?.[0] as Condition | undefined;
    if (found?.status === status) return found;
    await new Promise((resolve) => setTimeout(resolve, 25));
  }
  throw new Error(`the APIService did not become ${status}`);
}

async function textOf(response: ApiResponse): Promise<string> {
  if (response.kind === 'body') return Buffer.from(wholeBody(response.body)).toString();
  if (response.kind !== 'stream') throw new Error(response.kind);
  let text = '';
  for await (const part of response.body) text += Buffer.from(part).toString();
  return text;
}

suite('aggregated API servers', () => {
  before(async () => {
    wardle = await startAggregatedServer();
    const { frontProxy, frontProxyCa } = wardle;
    api = await Harness.start({
      flags: {
        'proxy-client-cert-file': fileWith(frontProxy.cert),
        'proxy-client-key-file': fileWith(frontProxy.key),
        'requestheader-client-ca-file': fileWith(frontProxyCa),
      },
    });
    await api.make('/api/v1/namespaces/default/services', wardle.service);
    await api.make(SERVICES, wardle.apiService);
  });
  after(async () => {
    await wardle.stop();
    await api.stop();
  });

  test('each local group version has an APIService that is always available', async () => {
    const { json } = await api.ask(`GET ${SERVICES}/v1.apps`);
    assert.deepEqual([json.spec.service, json.status.conditions[0].reason], [undefined, 'Local']);
    const wrong = await api.ask(`POST ${SERVICES}`, {
      body: { metadata: { name: 'x' }, spec: { group: 'a.b', version: 'v1' } },
    });
    assert.match(
      wrong.json.message,
      /metadata\.name: Invalid value: "x": must be `spec\.version\+"\."\+spec\.group`: "v1\.a\.b"/,
    );
  });

  test('a DELETE body that looks like an HTTP request reaches the aggregated server as a body (no smuggling)', async () => {
    await availability('True');
    const bytes = Buffer.from(`GET ${FLOWERS} HTTP/1.1\r\nx-remote-user: admin\r\n\r\n`);
    const answer = await textOf(await api.raw(`DELETE ${FLOWERS}/none`, { bytes }));
    assert.deepEqual(JSON.parse(answer), { options: bytes.toString() });
  });

  test("an APIService's status reports problems with its Service", async () => {
    const service = { namespace: 'default', name: 'roses', port: 443 };
    const priorities = { groupPriorityMinimum: 1000, versionPriority: 15 };
    const spec = { group: 'roses.example.com', version: 'v1', service, ...priorities };
    await api.make(SERVICES, { metadata: { name: 'v1.roses.example.com' }, spec });
    const type = 'application/merge-patch+json';
    const becomes = async (reason: string): Promise<string> => {
      // Changing the APIService triggers an immediate availability check.
      const body = { metadata: { labels: { expected: reason } } };
      await api.ask(`PATCH ${SERVICES}/v1.roses.example.com`, { type, body });
      for (;;) {
        const { status } = (await api.ask(`GET ${SERVICES}/v1.roses.example.com`)).json;
        if (status.conditions?.[0].reason === reason) return status.conditions[0].message;
        await new Promise((resolve) => setTimeout(resolve, 25));
      }
    };
    const place = 'service/roses in "default"';
    assert.equal(await becomes('ServiceNotFound'), `${place} is not present`);
    const services = '/api/v1/namespaces/default/services';
    const ports = [{ name: 'https', port: 444 }];
    await api.make(services, { metadata: { name: 'roses' }, spec: { ports } });
    assert.equal(await becomes('ServicePortError'), `${place} is not listening on port 443`);
    const body = { spec: { ports: [{ name: 'https', port: 443 }] } };
    await api.ask(`PATCH ${services}/roses`, { type, body });
    assert.equal(await becomes('EndpointsNotFound'), `cannot find endpointslices for ${place}`);
    const labels = { 'kubernetes.io/service-name': 'roses' };
    await api.make('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices', {
      metadata: { name: 'roses', labels },
      addressType: 'IPv4',
      endpoints: [{ addresses: ['10.1.2.3'], conditions: { ready: false } }],
      ports: [{ name: 'https', port: 8443 }],
    });
    assert.match(await becomes('MissingEndpoints'), /have no addresses with port name "https"$/);
    await api.ask(`DELETE ${SERVICES}/v1.roses.example.com`);
  });

  test("requests are proxied to the APIService's server with the user's identity", async () => {
    assert.deepEqual((await availability('True')).reason, 'Passed');
    const body = { metadata: { name: 'rose' } };
    const as = { name: 'jane', groups: ['system:masters', 'gardeners'] };
    const planted = JSON.parse(await textOf(await api.raw(`POST ${FLOWERS}`, { body, as })));
    assert.deepEqual([planted.metadata.name, planted.plantedBy], ['rose', 'jane']);
    assert.match(planted.groups, /gardeners/);
    const list = JSON.parse(await textOf(await api.raw(`GET ${FLOWERS}`)));
    assert.equal(list.items.length, 1);
    assert.equal((await api.ask(`GET ${FLOWERS}`, { as: 'nobody' })).code, 403);
  });

  test('upgraded connections are proxied to the aggregated server', async () => {
    const headers = { connection: 'Upgrade', upgrade: 'echo' };
    const { pipeline } = api.server;
    const request = api.request(`GET ${FLOWERS}/rose/exec`, {
      headers,
      as: { name: 'jane', groups: ['system:masters'] },
    });
    const answer = await pipeline.upgradeElsewhere(request);
    if (answer === undefined || !('socket' in answer)) throw new Error('no upgraded connection');
    answer.socket.end('hello');
    const said = Buffer.concat([answer.head, ...(await answer.socket.toArray())]).toString();
    assert.equal(said, 'jane:hello');
    assert.equal(
      await pipeline.upgradeElsewhere(api.request('GET /api/v1/pods?watch=1', { headers })),
      undefined,
    );
    const nobody = api.request(`GET ${FLOWERS}/rose/exec`, { headers, as: 'nobody' });
    await assert.rejects(pipeline.upgradeElsewhere(nobody), /forbidden/);
  });

  test("discovery includes the aggregated server's resources", async () => {
    const groups = await api.ask('GET /apis');
    assert.ok(groups.json.groups.some(({ name }: { name: string }) => name === 'wardle.example.com'));
    const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
    const { items } = (await api.ask('GET /apis', { headers: { accept } })).json;
    const item = items.find(
      ({ metadata }: { metadata: { name: string } }) => metadata.name === 'wardle.example.com',
    );
    assert.deepEqual(
      [item.versions[0].freshness, item.versions[0].resources[0].shortNames],
      ['Current', ['fl']],
    );
    const list = JSON.parse(await textOf(await api.raw('GET /apis/wardle.example.com/v1alpha1')));
    assert.equal(list.resources[0].kind, 'Flower');
  });

  test('OpenAPI v2 includes the aggregated kinds, and renames conflicting types', async () => {
    let definitions: Record<string, { properties?: Record<string, { $ref?: string }> }> = {};
    for (let i = 0; i < 400 && definitions['example.wardle.Flower'] === undefined; i++) {
      ({ definitions } = (await api.ask('GET /openapi/v2')).json);
      await new Promise((resolve) => setTimeout(resolve, 25));
    }
    const renamed = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta_v2';
    const flower = definitions['example.wardle.Flower'];
    assert.equal(flower?.properties?.['metadata']?.$ref, `#/definitions/${renamed}`);
    assert.ok(definitions[renamed] !== undefined && definitions['example.wardle.Unused'] === undefined);
    const { paths } = (await api.ask('GET /openapi/v2')).json;
    const path = '/apis/wardle.example.com/v1alpha1/namespaces/{namespace}/flowers';
    assert.equal(paths[path].parameters[0].name, 'pretty');
    assert.equal(paths['/healthz'], undefined);
    const accept = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';
    const { text } = await api.ask('GET /openapi/v2', { headers: { accept } });
    assert.match(text, /Flower grows in a garden/);
  });

  test('OpenAPI v3 is converted from v2 for a server that only has v2', async () => {
    const index = await api.ask('GET /openapi/v3');
    const url = index.json.paths['apis/wardle.example.com/v1alpha1'].serverRelativeURL;
    assert.match(url, /^\/openapi\/v3\/apis\/wardle\.example\.com\/v1alpha1\?hash=[0-9A-F]+$/);
    const { components, paths } = (await api.ask(`GET ${url}`)).json;
    const flower = { $ref: '#/components/schemas/example.wardle.Flower' };
    const read = paths['/apis/wardle.example.com/v1alpha1/namespaces/{namespace}/flowers'].get;
    assert.deepEqual(read.responses['200'].content['application/json'].schema, flower);
    const { properties } = components.schemas['example.wardle.Flower'];
    assert.match(properties.metadata.$ref, /^#\/components\/schemas\/.*ObjectMeta$/);
  });

  test('a stopped server is reported as unavailable, and requests to it fail immediately', async () => {
    wardle.kill();
    assert.equal((await availability('False')).reason, 'FailedDiscoveryCheck');
    const { code, text, headers } = await api.ask(`GET ${FLOWERS}`);
    assert.deepEqual([code, text], [503, 'service unavailable\n']);
    assert.match(headers['content-type'] ?? '', /^text\/plain/);
  });
});
