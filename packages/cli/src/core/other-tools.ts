/** The kubelab equivalents of the commands of kind and k3d. Pure. */
const HERE: readonly (readonly [RegExp, string])[] = [
  [/^(create cluster|cluster create)\b/, 'use "kubelab up" to create a lab'],
  [/^(delete clusters?|cluster delete)\b/, 'use "kubelab down" to delete a lab'],
  [/^(get clusters|cluster list)\b/, 'use "kubelab labs" to list the labs'],
  [/^cluster (start|stop)\b/, 'use "kubelab stop" and "kubelab start"'],
  [/^(get nodes|node list)\b/, 'use "kubelab status" to list nodes and components'],
  [/^node (create|delete)\b/, 'use "kubelab up --nodes N" to add nodes, and "kubelab remove" to remove one'],
  [/^image import\b/, 'use "kubelab load" to make images available to all nodes'],
  [
    /^(export|get) kubeconfig$|^kubeconfig (get|merge)\b/,
    'use "kubelab up --merge-kubeconfig" to add the lab to ~/.kube/config, or "kubelab kubeconfig" to print the path of its kubeconfig',
  ],
  [/^export logs\b/, 'use "kubelab export-logs" to write the logs to a folder'],
];

/** Returns a hint with the kubelab equivalent if the arguments are a kind or k3d command. */
export function hintForOtherTools(words: readonly string[]): string | undefined {
  const text = words.slice(0, 2).join(' ');
  return HERE.find(([pattern]) => pattern.test(text))?.[1];
}
