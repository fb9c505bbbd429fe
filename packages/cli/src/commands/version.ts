import { KUBERNETES_VERSION } from '@kubelab/component-base';
import { KUBELAB_VERSION } from '@kubelab/lab/self';
import { defineCommand, toggle } from '../command.ts';

export const version = defineCommand({
  usage: 'version [--json]',
  summary: 'Prints the versions of kubelab, of the Kubernetes that it implements, and of Node.',
  flags: {
    json: toggle('print JSON: {kubelab, kubernetes, node}'),
  },
  run({ flags }) {
    const versions = {
      kubelab: KUBELAB_VERSION,
      kubernetes: KUBERNETES_VERSION,
      node: process.version,
    };
    const text = `kubelab ${versions.kubelab}, Kubernetes ${versions.kubernetes}, Node ${versions.node}`;
    process.stdout.write(`${flags.json ? JSON.stringify(versions) : text}\n`);
    return Promise.resolve();
  },
});
