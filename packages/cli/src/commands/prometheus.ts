import { join, resolve } from 'node:path';
import { openLab } from '@kubelab/lab';
import { defineCommand } from '../command.ts';
import { scrapeConfig } from '../core/scrape-config.ts';

export const prometheus = defineCommand({
  usage: 'prometheus',
  summary: 'Prints a Prometheus configuration that scrapes every process of the lab.',
  flags: {
    'token-file': {
      type: 'string',
      default: 'prometheus.token',
      description: 'a file with the token of a ServiceAccount that is allowed to read metrics',
    },
  },
  async run({ flags }) {
    const { folder, plan } = await openLab(flags.name);
    const { stringify } = await import('yaml');
    const config = scrapeConfig(plan, resolve(flags['token-file']), join(folder.path, 'pki/etcd'));
    process.stdout.write(stringify(config, { compat: 'yaml-1.1' }));
  },
});
