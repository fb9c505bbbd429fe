import { KUBELAB } from '@kubelab/lab/self';

/** Writes commands in a message as they work here: `./kubelab up` in a checkout, `npx kubelab up` where npx runs the command. */
export function asCalled(message: string): string {
  // The tutor of a lesson sets this for the commands that are typed within the lab.
  if (process.env.KUBELAB_WITHIN_LESSON !== undefined) return message;
  return message.replaceAll(/"kubelab (?=[a-z])/g, `"${KUBELAB} `);
}

/** Prints a line of a command's progress on stdout. */
export function tell(line: string): void {
  process.stdout.write(asCalled(`${line}\n`));
}
