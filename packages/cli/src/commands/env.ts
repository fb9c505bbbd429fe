import { join } from 'node:path';
import { pathExists } from '@kubelab/component-base/path-exists';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { type OpenLab, openLab } from '@kubelab/lab';
import { storeAccess } from '@kubelab/lab/folder';
import { defineCommand } from '../command.ts';
import { repairLabKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';
import { warn } from '../terminal.ts';

// #region example-command
export const kubeconfig = defineCommand({
  usage: 'kubeconfig',
  summary: "Prints the path of the lab's kubeconfig.",
  flags: {},
  async run({ flags }) {
    const lab = await openWithKubeconfig(flags.name);
    process.stdout.write(`${lab.folder.kubeconfig}\n`);
  },
});
// #endregion

export const env = defineCommand({
  usage: 'env',
  summary: 'Prints the environment variables for kubectl and etcdctl: eval "$(kubelab env)"',
  flags: {},
  async run({ flags }) {
    const variables = labVariables(await openWithKubeconfig(flags.name));
    const lines = Object.entries(variables).map(([name, value]) => `export ${name}=${shellQuote(value)}\n`);
    process.stdout.write(lines.join(''));
  },
});

async function openWithKubeconfig(name: string): Promise<OpenLab> {
  const lab = await openLab(name);
  // A joined node, or a lab that has not started yet, has no administrator.
  if (pathExists(join(lab.folder.path, 'pki/admin.crt'))) await repairLabKubeconfig(lab, warn);
  return lab;
}

export function labVariables(lab: OpenLab) {
  const { urls, caFile = '', certFile = '', keyFile = '' } = storeAccess(lab);
  return {
    KUBECONFIG: lab.folder.kubeconfig,
    ETCDCTL_API: '3',
    ETCDCTL_ENDPOINTS: urls.join(','),
    ETCDCTL_CACERT: caFile,
    ETCDCTL_CERT: certFile,
    ETCDCTL_KEY: keyFile,
  };
}
