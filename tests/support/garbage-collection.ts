import type { TestLab } from './lab.ts';

const WAIT = '--timeout=60s';

/**
 * Defines a kind in a new API group, which the garbage collector must begin to watch. Then checks that
 * deleting an object of that kind deletes its dependent, in the background and in the foreground.
 */
export async function checkGarbageCollection(lab: TestLab, namespace: string): Promise<void> {
  const group = `${namespace}.example.test`;
  const kubectl = (line: string) => lab.kubectlOk([...line.split(' '), `--namespace=${namespace}`]);
  const create = async (object: object) => {
    const words = ['create', '-f', '-', '-o', 'jsonpath={.metadata.uid}', `--namespace=${namespace}`];
    return lab.kubectlOk(words, { input: JSON.stringify(object) });
  };

  await create({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `owners.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { plural: 'owners', kind: 'Owner' },
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
      ],
    },
  });
  await kubectl(`wait --for=condition=Established crd/owners.${group} ${WAIT}`);

  for (const name of ['foreground', 'background']) {
    const owner = { apiVersion: `${group}/v1`, kind: 'Owner' };
    const uid = await create({ ...owner, metadata: { name } });
    const ownerReferences = [{ ...owner, name, uid, blockOwnerDeletion: true }];
    await create({ apiVersion: 'v1', kind: 'Secret', metadata: { name, ownerReferences } });

    await kubectl(`delete owners.${group} ${name} --cascade=${name} ${WAIT}`);
    await kubectl(`wait --for=delete secret/${name} ${WAIT}`);
  }

  await kubectl(`delete crd owners.${group} ${WAIT}`);
}
