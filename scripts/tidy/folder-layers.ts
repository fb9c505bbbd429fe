/**
 * The files and folders in a package's `src`, from the bottom up. Each may only import from lower layers, so
 * those in one layer are independent of each other.
 */
export const FOLDER_LAYERS: Readonly<Record<string, readonly (readonly string[])[]>> = {
  cli: [
    ['core', 'disk-errors.ts', 'reporter.ts', 'suggestions.ts', 'kubelab-version.ts', 'this-command.ts'],
    ['archive-file.ts', 'output.ts', 'write-user-file.ts', 'user-folders.ts', 'yaml-file.ts'],
    ['command.ts', 'terminal.ts', 'demo', 'doctor', 'join', 'kubeconfig'],
    ['cluster', 'completion', 'kubectl'],
    ['addons', 'forbidden', 'kind', 'status', 'trace'],
    ['backup', 'record', 'up'],
    ['operations'],
    ['crashtest', 'learn'],
    ['commands'],
    ['library'],
    ['main.ts'],
    ['index.ts'],
  ],
  kubelet: [
    // Rules and helpers
    ['core', 'files.ts', 'http-error.ts', 'loops.ts'],
    // Inputs
    ['flags.ts'],
    ['config-file.ts', 'machine'],
    ['context.ts'],
    // Services
    ['certificates', 'network', 'objects', 'plugins', 'runtime'],
    ['images', 'logs'],
    ['volumes'],
    // The node and its pods
    ['node'],
    ['manifests', 'optional'],
    ['pods'],
    // The program
    ['create-context.ts'],
    ['kubelet.ts'],
    ['server'],
    ['member.ts', 'released'],
    ['container-inputs.ts', 'index.ts', 'main.ts'],
  ],
};
