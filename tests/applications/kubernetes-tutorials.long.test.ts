import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { get, request } from 'node:http';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { type DebianImage, writeDebianImage } from '../support/debian-image.ts';
import { installedKubectls, ROOT, TestLab } from '../support/lab.ts';
import { expectWarnings } from '../support/logged-errors.ts';
import type { Pod } from '../support/objects.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';
import { assertWhyIsSilent } from '../support/why.ts';

// An autoscaler has no metrics until its pods have run for a while.
expectWarnings(/"controller":"horizontalpodautoscaling"/);

/** Follows tutorials of Kubernetes' documentation as a reader would, with real programs from Debian. */
const kubectl = [...installedKubectls(['1.33', '1.32', '1.31', '1.30']).values()][0];
const busybox = findBusybox();
const IMAGE: DebianImage = {
  name: 'kubelab-test/debian:1',
  packages: [
    'dash',
    'coreutils',
    'sed',
    'grep',
    'gawk',
    'mariadb-server-core',
    'mariadb-client-core',
    'redis-server',
    'php-cli',
    'php-mysql',
    'php-redis',
  ],
  files: { 'etc/passwd': 'root:x:0:0:root:/root:/bin/sh\n', 'run/.keep': '', 'tmp/.keep': '' },
  command: ['sleep', 'infinity'],
};

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root for network namespaces';
  if (kubectl === undefined) return 'no kubectl is installed';
  return busybox === undefined ? 'no static busybox is installed' : false;
}

interface ServiceJson {
  readonly status: { readonly loadBalancer?: { readonly ingress?: readonly { readonly ip: string }[] } };
}

const START_DATABASE = `
set -e
mkdir -p /run/mysqld
if [ ! -e /data/complete ]; then
  rm -rf /data/*
  mariadb-install-db --user=root --datadir=/data --auth-root-authentication-method=normal
  mariadbd --user=root --datadir=/data --bootstrap <<SQL
FLUSH PRIVILEGES;
CREATE DATABASE blog;
CREATE USER blog@'%' IDENTIFIED BY '$DB_PASSWORD';
GRANT ALL ON blog.* TO blog@'%';
SQL
  touch /data/complete
fi
exec mariadbd --user=root --datadir=/data --bind-address=0.0.0.0 --socket=/run/mysqld/mysqld.sock`;

const BLOG_PAGE = `<?php
$db = new mysqli(getenv('DB_HOST'), 'blog', getenv('DB_PASSWORD'), 'blog');
$db->query('CREATE TABLE IF NOT EXISTS posts (id INT AUTO_INCREMENT PRIMARY KEY, text VARCHAR(200))');
if (isset($_POST['text'])) $db->execute_query('INSERT INTO posts (text) VALUES (?)', [$_POST['text']]);
foreach ($db->query('SELECT text FROM posts ORDER BY id') as $post) echo $post['text'], ' ';`;

const GUESTBOOK_PAGE = `<?php
if (isset($_POST['text'])) {
  $leader = new Redis(); $leader->connect('redis-leader'); $leader->rPush('guests', $_POST['text']);
}
$follower = new Redis(); $follower->connect('redis-follower');
echo implode(' ', $follower->lRange('guests', 0, -1));`;

const PHP =
  '/usr/bin/php8.* -d extension=mysqlnd -d extension=mysqli -d extension=igbinary -d extension=redis';

const ASK = 'ini_set("default_socket_timeout", 3); echo @file_get_contents("http://stable") ?: "no answer";';

interface Part {
  readonly name: string;
  readonly script: string;
  readonly port: number;
  readonly replicas?: number;
  readonly extra?: string;
}

/** Returns the manifest for a Deployment that runs one script, and a Service with the same name. */
const deployment = ({ name, script, port, replicas = 1, extra = '' }: Part) => `
apiVersion: apps/v1
kind: Deployment
metadata: {name: ${name}}
spec:
  replicas: ${replicas}
  strategy: {type: ${replicas === 1 ? 'Recreate' : 'RollingUpdate'}}
  selector: {matchLabels: {app: ${name}}}
  template:
    metadata: {labels: {app: ${name}}}
    spec:
      terminationGracePeriodSeconds: 5
      containers:
      - name: main
        image: ${IMAGE.name}
        command: [sh, -c, ${JSON.stringify(script)}]
        ports: [{containerPort: ${port}}]
        readinessProbe: {tcpSocket: {port: ${port}}, periodSeconds: 1}
${extra}
---`;

const service = (name: string, port: number, type = 'ClusterIP', targetPort = port) => `
apiVersion: v1
kind: Service
metadata: {name: ${name}}
spec: {type: ${type}, selector: {app: ${name}}, ports: [{port: ${port}, targetPort: ${targetPort}}]}
---`;

const page = (name: string, text: string) => `
apiVersion: v1
kind: ConfigMap
metadata: {name: ${name}}
data: {index.php: ${JSON.stringify(text)}}
---`;

const PAGE_VOLUME = (name: string, env = '') => `
        ${env}
        volumeMounts: [{name: www, mountPath: /www}]
      volumes: [{name: www, configMap: {name: ${name}}}]`;

const PASSWORD = '{name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: blog, key: password}}}';
const BLOG = `
apiVersion: v1
kind: Secret
metadata: {name: blog}
stringData: {password: not-guessed}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: blog-db}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
${service('blog-db', 3306)}
${deployment({
  name: 'blog-db',
  script: START_DATABASE,
  port: 3306,
  extra: `
        env: [${PASSWORD}]
        volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: blog-db}}]`,
})}
${page('blog', BLOG_PAGE)}
${service('blog', 80, 'LoadBalancer', 8000)}
${deployment({
  name: 'blog',
  script: `exec ${PHP} -S 0.0.0.0:8000 -t /www`,
  port: 8000,
  replicas: 2,
  extra: PAGE_VOLUME('blog', `env: [{name: DB_HOST, value: blog-db}, ${PASSWORD}]`),
})}`;

const GUESTBOOK = `
${service('redis-leader', 6379)}
${deployment({ name: 'redis-leader', script: 'exec redis-server --protected-mode no --dir /tmp', port: 6379 })}
${service('redis-follower', 6379)}
${deployment({
  name: 'redis-follower',
  script: 'exec redis-server --protected-mode no --dir /tmp --replicaof redis-leader 6379',
  port: 6379,
  replicas: 2,
})}
${page('guestbook', GUESTBOOK_PAGE)}
${service('frontend', 80, 'LoadBalancer', 8000)}
${deployment({
  name: 'frontend',
  script: `exec ${PHP} -S 0.0.0.0:8000 -t /www`,
  port: 8000,
  replicas: 3,
  extra: PAGE_VOLUME('guestbook'),
})}`;

const DRIVER = `
import { startFolderDriver } from ${JSON.stringify(join(ROOT, 'packages/kubelet/src/optional/csi/testing/folder-driver.ts'))};
const kubeletDir = '/var/lib/kubelet';
const place = { name: 'folders.example.org', kubeletDir, dataDir: kubeletDir + '/folders' };
await startFolderDriver({ ...place, nodeId: 'node-1', mounts: true });`;

const DISK = `
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: folders
  csi: {driver: folders.example.org, volumeHandle: disk-1}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: disk}
spec: {accessModes: [ReadWriteOnce], storageClassName: folders, resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: writer}
spec:
  nodeName: node-1
  terminationGracePeriodSeconds: 1
  containers:
  - name: writer
    image: ${TEST_IMAGE}
    command: [sh, -c, 'echo kept > /data/x; sleep 1000']
    volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: disk}}]`;

suite('tutorials from the Kubernetes documentation', { skip: unavailable(), timeout: 1_800_000 }, () => {
  const lab = new TestLab('walks');
  lab.kubectlPath = kubectl ?? 'kubectl';
  after(() => lab.remove());

  const apply = (manifest: string) => lab.kubectlOk(['apply', '-f', '-'], { input: manifest });
  const rollout = (...names: string[]) =>
    Promise.all(
      names.map((name) =>
        lab.kubectlOk(['rollout', 'status', `deployment/${name}`, '--timeout=280s'], { timeoutMs: 290_000 }),
      ),
    );
  const addressOf = (name: string) =>
    eventually(`Service ${name} has an address`, async () => {
      const { status } = await lab.json<ServiceJson>(['get', 'service', name]);
      return status.loadBalancer?.ingress?.[0]?.ip;
    });
  /** Posts the text, if there is one, and returns the page. */
  const visit = (host: string, text?: string) =>
    new Promise<string>((resolve, reject) => {
      const headers = { 'content-type': 'application/x-www-form-urlencoded' };
      const sent = request(
        { host, method: text === undefined ? 'GET' : 'POST', headers, timeout: 5000 },
        (answer) => {
          let body = '';
          answer.on('data', (data) => (body += String(data)));
          answer.on('end', () =>
            answer.statusCode === 200 ? resolve(body.trim()) : reject(new Error(body)),
          );
        },
      );
      sent.on('timeout', () => sent.destroy(new Error('no answer'))).on('error', reject);
      sent.end(text === undefined ? '' : `text=${text}`);
    });
  /**
   * Removes duplicate words. They can occur because a request that was processed but not answered is retried.
   */
  const wordsOf = (page: string) => [...new Set(page.split(' '))].join(' ');
  const shows = (host: string, text: string) =>
    eventually(
      `the page shows "${text}"`,
      async () => wordsOf(await visit(host).catch(() => '')) === text,
      90_000,
      500,
    );
  const podOf = async (app: string) => {
    const { items } = await lab.json<{ items: Pod[] }>(['get', 'pods', '-l', `app=${app}`]);
    return items.find(({ metadata }) => metadata.deletionTimestamp === undefined);
  };

  before(async () => {
    const up = ['up', '--driver', 'netns', '--nodes', '2', '--etcd', '1', '--apiservers', '1'];
    await lab.ok(up, { timeoutMs: 240_000 });
    const archives = [join(lab.home, 'debian.tar'), join(lab.home, 'web.tar')] as const;
    await writeDebianImage(archives[0], IMAGE);
    await writeTestImage(archives[1], busybox ?? '');
    for (const archive of archives) await lab.ok(['load', archive], { timeoutMs: 300_000 });
  });

  test('guestbook: an entry written to the Redis leader is shown by all frontends, which read from the followers', async () => {
    await apply(GUESTBOOK);
    await rollout('redis-leader', 'redis-follower', 'frontend');
    const address = await addressOf('frontend');
    await eventually(
      'the first guest is stored',
      async () => visit(address, 'Ada').catch(() => undefined),
      60_000,
    );
    await visit(address, 'Grace');
    await shows(address, 'Ada Grace');
    await assertWhyIsSilent(lab);
    await lab.kubectlOk(['delete', 'deployment,service', '--all', '--wait=false']);
  });

  test("a blog keeps its posts on a PVC when its database pod is replaced and when that pod's node dies", async () => {
    await apply(BLOG);
    await rollout('blog-db', 'blog');
    const address = await addressOf('blog');
    await eventually(
      'the first post is stored',
      async () => visit(address, 'one').catch(() => undefined),
      60_000,
    );
    await lab.kubectlOk(['delete', 'pod', '-l', 'app=blog-db']);
    await rollout('blog-db');
    await shows(address, 'one');

    const node = (await podOf('blog-db'))?.spec.nodeName ?? '';
    await lab.ok(['kill', node]);
    const why = await eventually(
      'the database waits for its node and says so',
      async () => {
        const pod = await podOf('blog-db');
        const scheduled = pod?.status.conditions?.find(({ type }) => type === 'PodScheduled');
        return scheduled?.status === 'False' ? scheduled.message : undefined;
      },
      120_000,
    );
    assert.match(why, /didn't match PersistentVolume's node affinity/);
    await lab.ok(['start', node]);
    await rollout('blog-db', 'blog');
    await shows(address, 'one');
    await visit(address, 'two');
    await shows(address, 'one two');
    await assertWhyIsSilent(lab);
    await lab.kubectlOk(['delete', 'deployment,service,pvc', '--all', '--wait=false']);
  });

  test("a CSI driver registers in the standard way, and keeps a pod's data", async () => {
    const driver = spawn(
      join(ROOT, 'kubelab'),
      ['shell', 'node-1', '--name', lab.name, '--', process.execPath, '--input-type=module', '-e', DRIVER],
      { cwd: ROOT, env: { ...process.env, KUBELAB_HOME: lab.home }, stdio: 'ignore' },
    );
    try {
      await eventually('the node has the driver', async () => {
        const { stdout } = await lab.kubectl(['get', 'csinode', 'node-1', '-o', 'name']);
        return stdout !== '';
      });
      await apply(DISK);
      // Mark the volume as attached, which the CSI driver's attacher would normally do.
      await eventually('the volume has a VolumeAttachment', async () => {
        const name = (await lab.kubectlOk(['get', 'volumeattachment', '-o', 'name'])).trim();
        const status = ['--subresource=status', '--type=merge', '-p', '{"status":{"attached":true}}'];
        return name !== '' && (await lab.kubectl(['patch', name, ...status])).code === 0;
      });
      await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/writer', '--timeout=100s']);
      assert.equal(
        await lab.ok(['shell', 'node-1', '--', 'cat', '/var/lib/kubelet/folders/disk-1/x']),
        'kept\n',
      );
      await lab.kubectlOk(['delete', 'pod', 'writer']);
      await eventually('the volume is detached', async () => {
        return (await lab.kubectlOk(['get', 'volumeattachment', '-o', 'name'])) === '';
      });
    } finally {
      driver.kill();
    }
  });

  test('a canary goes from 10 to 100 per cent of the traffic through HTTPRoute weights', async () => {
    for (const name of ['stable', 'canary']) {
      await lab.kubectlOk(['create', 'deployment', name, `--image=${TEST_IMAGE}`]);
      await lab.kubectlOk(['expose', 'deployment', name, '--port=80', '--target-port=8080']);
    }
    await rollout('stable', 'canary');
    const route = (stable: number, canary: number) => `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: shop}
spec: {gatewayClassName: kubelab, listeners: [{name: http, port: 80, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: shop}]
  hostnames: [shop.kubelab.localhost]
  rules: [{backendRefs: [{name: stable, port: 80, weight: ${stable}}, {name: canary, port: 80, weight: ${canary}}]}]`;
    await apply(route(90, 10));
    await lab.kubectlOk(['wait', '--for=condition=Programmed', 'gateway/shop', '--timeout=30s']);
    const { items } = await lab.json<{ items: { status: { addresses: { address: string }[] } }[] }>([
      'get',
      'nodes',
    ]);
    const host = items[0]?.status.addresses[0]?.address ?? '';
    const who = () =>
      new Promise<string>((resolve, reject) => {
        get({ host, path: '/cgi-bin/who', headers: { host: 'shop.kubelab.localhost' } }, (answer) => {
          let body = '';
          answer.on('data', (data) => (body += String(data)));
          answer.on('end', () => resolve(answer.statusCode === 200 ? (body.split('-')[0] ?? '') : 'none'));
        }).on('error', reject);
      });
    /** Counts how many of 100 requests reach the canary. */
    const canaries = async () => {
      let count = 0;
      for (let i = 0; i < 100; i++) {
        const answer = await who();
        assert.match(answer, /stable|canary/);
        if (answer === 'canary') count++;
      }
      return count;
    };
    await eventually('the route answers', async () => (await who()) !== 'none');
    const few = await canaries();
    assert.ok(few > 0 && few < 30, `${few} of 100 requests at 10 per cent`);
    await apply(route(0, 100));
    await eventually('all requests reach the canary', async () => (await canaries()) === 100, 30_000);
    await assertWhyIsSilent(lab);
  });

  test('an autoscaler scales up and down with the load', async () => {
    const script = `exec ${PHP} -S 0.0.0.0:8000 -t /www`;
    const busy = '<?php $end = hrtime(true) + 2e8; while (hrtime(true) < $end); echo "done";';
    const resources = 'resources: {requests: {cpu: 100m}, limits: {cpu: 300m}}';
    await apply(`
${page('busy', busy)}
${service('busy', 80, 'LoadBalancer', 8000)}
${deployment({ name: 'busy', script, port: 8000, extra: PAGE_VOLUME('busy', resources) })}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: busy}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: busy}
  minReplicas: 1
  maxReplicas: 3
  behavior: {scaleDown: {stabilizationWindowSeconds: 5}}
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}]`);
    await rollout('busy');
    const address = await addressOf('busy');
    const scalesTo = (count: number, timeoutMs: number) =>
      lab.kubectlOk(
        ['wait', `--for=jsonpath={.spec.replicas}=${count}`, 'deployment/busy', `--timeout=${timeoutMs}ms`],
        { timeoutMs: timeoutMs + 10_000 },
      );
    const loading = new AbortController();
    const clients = Array.from({ length: 3 }, async () => {
      while (!loading.signal.aborted) await visit(address).catch(() => undefined);
    });
    try {
      await scalesTo(3, 180_000);
    } finally {
      loading.abort();
      await Promise.all(clients);
    }
    await scalesTo(1, 240_000);
  });

  test('a NetworkPolicy admits one client and blocks the other', async () => {
    await apply(`
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: access}
spec:
  podSelector: {matchLabels: {app: stable}}
  ingress: [{from: [{podSelector: {matchLabels: {access: 'true'}}}]}]`);
    const ask = (name: string, label: string) =>
      lab.kubectl(
        [
          'run',
          name,
          `--image=${IMAGE.name}`,
          '--restart=Never',
          '--rm',
          '-i',
          `--labels=${label}`,
          // Sleep briefly first, because nodes only learn a pod's address once the pod is running.
          '--command',
          '--',
          'sh',
          '-c',
          `sleep 2; exec ${PHP} -r '${ASK}'`,
        ],
        { timeoutMs: 100_000 },
      );
    assert.match((await ask('friend', 'access=true')).stdout, /kubelab/);
    assert.match((await ask('stranger', 'access=false')).stdout, /no answer/);
  });
});
