import { hash } from 'node:crypto';
import { appendFile, mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ifMissing } from '@kubelab/component-base/errors';
import { controlPlaneNodes, manifestName } from '../core/control-plane-pods.ts';
import { describeLab } from '../core/description.ts';
import type { Migration } from './migration.ts';

/**
 * Before 0.3.0, the static pods of a control plane had JSON manifests, and none of kubeadm's other files.
 * JSON is valid YAML, so the step only renames them. The start then replaces each one that the user has not
 * edited. If nodes run the host's programs, an edited one is set aside, because its paths are those of the
 * old installation.
 */
export const jsonManifests: Migration = {
  onRead: (plan) => (controlPlaneNodes(plan).size > 0 ? { ...plan, layout: 'kubeadm' } : plan),

  async onFiles(plan, folder, configOfNode) {
    const textOf = (path: string) => readFile(path, 'utf8').catch(ifMissing);

    for (const member of plan.members.filter(({ host }) => host !== undefined)) {
      const [node, name] = [configOfNode(member), manifestName(plan, member)];

      // The digests of the generated manifests tell them from edited ones. The first versions kept a copy
      // instead.
      const copy = await textOf(join(folder.config(member.name), 'manifest.json'));
      const digests =
        ((await textOf(node.recordOf(`manifests/${name}.json`))) ?? '') +
        (copy === undefined ? '' : `${hash('sha256', copy)}\n`);
      const record = node.recordOf(`manifests/${name}.yaml`);
      if (!((await textOf(record)) ?? '').includes(digests)) {
        await mkdir(dirname(record), { recursive: true });
        await appendFile(record, digests, { flush: true });
      }

      // The manifest of a stopped member is one folder up.
      for (const file of [`manifests/${name}`, name]) {
        const text = await node.read(`${file}.json`);
        if (text === undefined || (await node.read(`${file}.yaml`)) !== undefined) continue;

        const isStale = describeLab(plan).usesHostPrograms && !digests.includes(hash('sha256', text));
        if (isStale)
          process.stderr.write(
            `warning: ${member.name} gets a new manifest, because the one that you edited starts the old kubelab. Copy your ` +
              `changes from /etc/kubernetes/${name}.edited.json to /etc/kubernetes/manifests/${name}.yaml on ${member.host}\n`,
          );
        await node.move(`${file}.json`, isStale ? `${name}.edited.json` : `${file}.yaml`);
      }
    }
  },
};
