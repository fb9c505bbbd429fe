import { KUBELAB } from '@kubelab/lab/main-file';

/** Writes commands in a message as they work here: `./kubelab up` in a checkout, `npx kubelab up` where npx runs the command. */
export function asCalled(message: string): string {
  return message.replaceAll(/"kubelab (?=[a-z])/g, `"${KUBELAB} `);
}
