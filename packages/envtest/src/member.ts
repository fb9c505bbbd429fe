import { mkdir, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { apiserver, startApiServer } from '@kubelab/apiserver/member';
import type { ComponentOptions } from '@kubelab/component-base';
import { withoutOtherReleasesGates } from '@kubelab/component-base/feature-gates';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { createCredentials } from './credentials.ts';
import { startGuests } from './guests.ts';

const flagSpecs = {
  ...apiserver.flags,
  nodes: { type: 'number', default: 1, description: 'the number of hollow nodes' },
} as const;

export const envtestApiserver: ComponentOptions<typeof flagSpecs> = {
  name: 'envtest-apiserver',
  summary:
    'The API server of "kubelab envtest --controllers": its process also runs the scheduler, the controllers and hollow nodes.',
  flags: flagSpecs,
  survivesErrors: true,
  readArguments: async (argv) => withoutOtherReleasesGates(argv),
  async start(context) {
    const { flags, clock, onStop } = context;
    // 1. Create a folder for the other components. envtest removes `--cert-dir` even if it has to kill this
    //    process.
    const parent = flags['cert-dir'] ?? tmpdir();
    await mkdir(parent, { recursive: true });
    const folder = await mkdtemp(join(parent, 'kubelab-'));
    onStop(() => removeTree(folder));

    // 2. Create their certificates.
    const nodes = Array.from({ length: flags.nodes }, (_, index) => `node-${index + 1}`);
    const credentials = await createCredentials(folder, nodes, clock.now());
    const { caFile, certFile, keyFile, tls } = credentials;

    // 3. Start the API server, which starts the other components before it reports that it is healthy.
    const toKubelets = {
      'kubelet-certificate-authority': caFile,
      'kubelet-client-certificate': certFile,
      'kubelet-client-key': keyFile,
    };
    await startApiServer(
      { ...context, flags: { ...flags, ...toKubelets } },
      { tls, start: (server) => startGuests(context, { server, folder, nodes, credentials }) },
    );
  },
};
