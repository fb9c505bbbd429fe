// Changes two ConfigMaps in the `house` namespace, and then makes 4,200 changes to ConfigMaps in the
// `default` namespace.
import { execSync, spawn } from 'node:child_process';
import { once } from 'node:events';

execSync('kubectl delete configmap window -n house --ignore-not-found');
execSync(`kubectl patch configmap lamp -n house -p '{"data": {"state": "on"}}'`);

// Send the requests through `kubectl proxy`, because running kubectl for each change would take minutes.
const proxy = spawn('kubectl', ['proxy', '--port=0']);
const [address] = /127\.0\.0\.1:\d+/.exec(await once(proxy.stdout, 'data'));

async function makeNoise(name) {
  for (let count = 0; count < 140; count++) {
    const answer = await fetch(
      `http://${address}/api/v1/namespaces/default/configmaps/${name}?fieldManager=noise`,
      {
        method: 'PATCH',
        headers: { 'content-type': 'application/apply-patch+yaml' },
        body: JSON.stringify({
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name },
          data: { count: `${count}` },
        }),
      },
    );
    const text = await answer.text();
    if (!answer.ok) throw new Error(text);
  }
}

try {
  await Promise.all(Array.from({ length: 30 }, (_, number) => makeNoise(`noise-${number}`)));
  console.log('The day is over.');
} finally {
  proxy.kill();
}
