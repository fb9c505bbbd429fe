// needs: engine
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { findProgram } from '../../packages/lab/src/entries/processes.ts';
import { type DebianImage, writeDebianImage } from '../support/debian-image.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { installedKubectls, TestLab } from '../support/lab.ts';
import type { Pod } from '../support/objects.ts';
import { assertWhyIsSilent } from '../support/why.ts';

/** Runs Debian's PostgreSQL, which does not start unless its data directory has the right owner and mode. */
const kubectl = [...installedKubectls(['1.33', '1.32', '1.31', '1.30']).values()][0];
const WAIT_MS = 180_000;
const SLOW = { timeoutMs: 600_000 };
const SMALL = ['--nodes', '1', '--etcd', '1', '--apiservers', '1', '--timings', 'kubernetes'];

const IMAGE: DebianImage = {
  name: 'kubelab-test/postgresql:1',
  packages: ['base-files', 'dash', 'coreutils', 'postgresql'],
  files: {
    'etc/passwd': 'root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\n',
    // The programs' directory is named after the major version, which depends on the Debian release.
    'usr/bin/pg': '#!/bin/sh\nPATH=$(echo /usr/lib/postgresql/*/bin):$PATH\nexec "$@"\n',
    'usr/bin/start-database': `#!/bin/sh -e
if [ ! -e "$PGDATA/PG_VERSION" ]; then
  pg initdb --no-sync --username "$DB_USER"
  echo 'host all all all trust' >> "$PGDATA/pg_hba.conf"
fi
exec pg postgres -h '*' -k ''
`,
  },
  command: ['start-database'],
};

const POD_SPEC = `
      securityContext: {runAsUser: 999, fsGroup: 999}
      initContainers:
      - name: chown
        image: ${IMAGE.name}
        command: [sh, -c, 'chown 999:999 /data && chmod 00700 /data']
        securityContext: {runAsUser: 0}
        volumeMounts: [{name: data, mountPath: /data}]
      containers:
      - name: postgres
        image: ${IMAGE.name}
        env: [{name: PGDATA, value: /data}, {name: DB_USER, value: shop}]
        readinessProbe:
          exec: {command: [pg, psql, -h, 127.0.0.1, -U, '$(DB_USER)', -c, 'select 1', postgres]}
          periodSeconds: 2
          timeoutSeconds: 10
        volumeMounts: [{name: data, mountPath: /data}]`;

const MANIFEST = `
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {selector: {app: db}, ports: [{port: 5432}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: ${POD_SPEC}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: scratch}
spec: ${POD_SPEC}
      volumes: [{name: data, emptyDir: {}}]`;

/** Queries run in the pod `scratch`, which reaches the StatefulSet through its Service. */
const ON_CLAIM = { pod: 'db-0', host: 'db' };
const DATABASES = [ON_CLAIM, { pod: 'scratch', host: '127.0.0.1' }];

async function unavailable(): Promise<string | false> {
  if (kubectl === undefined) return 'no kubectl is installed';
  return (await findProgram('apt-get')) === undefined && 'needs apt-get to build the image';
}

const DRIVERS = [
  { driver: 'netns', skip: process.getuid?.() !== 0 && 'needs root for network namespaces' },
  { driver: 'docker', skip: await reserveEngine() },
];

suite('PostgreSQL', { skip: await unavailable() }, () => {
  let folder = '';
  const archive = () => join(folder, 'postgresql.tar');
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-postgresql-'));
    await writeDebianImage(archive(), IMAGE);
  });
  after(() => rm(folder, { recursive: true, force: true }));

  for (const { driver, skip } of DRIVERS)
    suite(`on the ${driver} driver`, { skip }, () => testDriver(driver, archive));
});

function testDriver(driver: string, archive: () => string): void {
  const lab = new TestLab(`pg-${driver}`);
  lab.kubectlPath = kubectl ?? 'kubectl';
  let stopEngine = () => Promise.resolve();
  before(async () => {
    if (driver === 'docker') stopEngine = await startEngine();
    await lab.ok(['up', '--driver', driver, ...SMALL], SLOW);
    await lab.ok(['load', archive()], SLOW);
  });
  after(async () => {
    await lab.remove();
    await stopEngine();
  });

  const exec = (pod: string, ...command: string[]) => lab.kubectlOk(['exec', pod, '--', ...command]);
  const query = (host: string, sql: string) =>
    exec('scratch', 'pg', 'psql', '-Atc', sql, `postgresql://shop@${host}/postgres?connect_timeout=10`);
  const orders = (host: string) => query(host, 'select id from orders order by id');

  async function waitUntilServing({ pod, host }: typeof ON_CLAIM, restarts: number): Promise<void> {
    const serves = async () => {
      const [status] = (await lab.json<Pod>(['get', 'pod', pod])).status.containerStatuses ?? [];
      assert.ok(status?.ready === true && status.restartCount === restarts, JSON.stringify(status));
      return query(host, 'select 1');
    };
    await eventually(`${pod} serves queries after ${restarts} restarts`, serves, WAIT_MS, 1000);
  }

  async function assertIntact(database: typeof ON_CLAIM, restarts: number): Promise<void> {
    await waitUntilServing(database, restarts);
    assert.equal(await orders(database.host), '1\n');
    assert.equal(await exec(database.pod, 'stat', '-c', '%u:%g %a', '/data'), '999:999 700\n');
  }

  test('starts on a claim and on an emptyDir, with the owner and mode that its init container set', async () => {
    await lab.kubectlOk(['apply', '-f', '-'], { input: MANIFEST });
    for (const database of DATABASES) {
      await waitUntilServing(database, 0);
      await query(database.host, 'create table orders as select 1 as id');
      await assertIntact(database, 0);
    }
    await assertWhyIsSilent(lab);
  });

  test('keeps its data when its container restarts', async () => {
    // SIGQUIT stops PostgreSQL without a checkpoint. The exec may fail, because it is killed with the
    // container.
    for (const { pod } of DATABASES) await lab.kubectl(['exec', pod, '--', 'sh', '-c', 'kill -QUIT 1']);
    for (const database of DATABASES) await assertIntact(database, 1);
  });

  test('keeps its data when its node is killed and started', async () => {
    await lab.ok(['kill', 'node-1']);
    await lab.ok(['start', 'node-1'], SLOW);
    for (const database of DATABASES) await assertIntact(database, 2);
  });

  test('has the saved rows of its claim after a reset', async () => {
    await lab.ok(['save', 'one-order'], SLOW);
    await query(ON_CLAIM.host, 'insert into orders values (2)');
    assert.equal(await orders(ON_CLAIM.host), '1\n2\n');
    await lab.ok(['reset', 'one-order'], SLOW);
    await assertIntact(ON_CLAIM, 0);
    await assertWhyIsSilent(lab);
  });
}
