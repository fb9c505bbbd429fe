import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createAuthority, issueCertificate } from '@kubelab/pki';

/** A running aggregated API server, and what an API server needs to send requests to it. */
export interface AggregatedServer {
  readonly folder: string;
  /**
   * The front proxy client certificate that API servers present to the aggregated server, and that
   * certificate's CA.
   */
  readonly frontProxy: { readonly cert: string; readonly key: string };
  readonly frontProxyCa: string;
  /** The Service and the APIService to create. */
  readonly service: object;
  readonly apiService: { readonly metadata: { readonly name: string }; readonly spec: object };
  /** Kills the process. */
  kill(): void;
  stop(): Promise<void>;
}

/** Starts `aggregated-server.ts` with new certificates. */
export async function startAggregatedServer(): Promise<AggregatedServer> {
  const folder = await mkdtemp(join(tmpdir(), 'aggregated-'));
  const now = Date.now();
  const ca = await createAuthority('serving-ca', now);
  const proxyCa = await createAuthority('front-proxy-ca', now);
  const names = { commonName: 'wardle', dnsNames: ['wardle.default.svc'], usages: ['server'] } as const;
  const serving = await issueCertificate(ca, names, now);
  const client = { commonName: 'front-proxy-client', usages: ['client'] } as const;
  const frontProxy = await issueCertificate(proxyCa, client, now);
  await writeFile(join(folder, 'server.crt'), serving.cert);
  await writeFile(join(folder, 'server.key'), serving.key);
  await writeFile(join(folder, 'front-proxy-ca.crt'), proxyCa.cert);
  const server: ChildProcess = spawn(
    process.execPath,
    [join(import.meta.dirname, 'aggregated-server.ts'), folder],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  const [line] = (await once(server.stdout ?? server, 'data')) as [Buffer];
  const port = Number(line.toString());
  return {
    folder,
    frontProxy,
    frontProxyCa: proxyCa.cert,
    service: {
      metadata: { name: 'wardle' },
      spec: { type: 'ExternalName', externalName: '127.0.0.1', ports: [{ port }] },
    },
    apiService: {
      metadata: { name: 'v1alpha1.wardle.example.com' },
      spec: {
        group: 'wardle.example.com',
        version: 'v1alpha1',
        service: { namespace: 'default', name: 'wardle', port },
        caBundle: Buffer.from(ca.cert).toString('base64'),
        groupPriorityMinimum: 1000,
        versionPriority: 15,
      },
    },
    kill: () => server.kill('SIGKILL'),
    stop: async () => {
      server.kill();
      await rm(folder, { recursive: true });
    },
  };
}
