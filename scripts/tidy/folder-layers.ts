/**
 * The files and folders in a package's `src`, from the bottom up. Each may only import from lower layers, so
 * those in one layer are independent of each other.
 */
export const FOLDER_LAYERS: Readonly<Record<string, readonly (readonly string[])[]>> = {
  apiserver: [
    // Helpers
    ['core', 'context.ts'],
    ['flag-files.ts', 'outbound', 'reload-metrics.ts'],
    // Data
    ['store', 'versions'],
    ['cache', 'unimplemented'],
    ['request'],
    ['metrics.ts', 'respond', 'trace'],
    ['objects'],
    // Extension points. The flags include those of the optional parts.
    ['contracts'],
    ['optional'],
    ['flags.ts', 'other-flags.ts'],
    // Resources
    ['custom-resources', 'registry'],
    ['kubelet'],
    ['metrics-api', 'proxy'],
    ['aggregation', 'services'],
    // Stages of a request
    ['authn', 'authz', 'flow-control'],
    ['admission', 'audit'],
    // Special endpoints
    ['non-resource', 'subresources', 'virtual'],
    // The program
    ['bootstrap', 'configuration.ts', 'create-storage.ts', 'pipeline.ts'],
    ['server.ts', 'serving-tls.ts'],
    ['http'],
    ['grpc'],
    ['member.ts'],
    ['main.ts'],
    ['index.ts'],
  ],
  cli: [
    [
      'core',
      'disk-errors.ts',
      'removed-at-end.ts',
      'reporter.ts',
      'suggestions.ts',
      'compose-commands.ts',
      'this-command.ts',
    ],
    [
      'archive-file.ts',
      'lab-remover.ts',
      'output.ts',
      'write-user-file.ts',
      'user-folders.ts',
      'yaml-file.ts',
    ],
    ['command.ts', 'terminal.ts', 'demo', 'doctor', 'join', 'kubeconfig'],
    ['cluster', 'completion', 'kubectl', 'stand-in'],
    ['addons', 'forbidden', 'kind', 'status', 'trace'],
    ['export', 'record', 'up'],
    ['operations'],
    ['crashtest', 'learn', 'minikube'],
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
    ['member.ts'],
    ['container-inputs.ts', 'index.ts', 'main.ts'],
  ],
  lab: [
    // The plan, and helpers
    ['core', 'connect.ts', 'files.ts', 'main-file.ts', 'request.ts', 'tools.ts', 'umask.ts', 'version.ts'],
    ['discovery-cache.ts'],
    ['fault-log.ts', 'migrations', 'run.ts', 'self.ts'],
    ['iptables.ts', 'processes'],
    ['lock.ts'],
    ['images'],
    // A lab's files, and what runs its members
    ['folder'],
    ['drivers'],
    // Operations on a lab that is open
    ['api.ts', 'full-disk', 'migrate-files.ts', 'operate.ts', 'publisher'],
    ['saves'],
    ['backups', 'running-lab.ts'],
    // Finding a lab
    ['compose'],
    ['in-container', 'open.ts'],
    ['proxy', 'testing'],
    ['entries', 'index.ts'],
  ],
};
