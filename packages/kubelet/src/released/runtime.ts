/** Adapts a runtime that was written for an earlier release's `Runtime` interface. */
import { registryOf } from '../core/image-names.ts';
import { type Runtime, RuntimeError } from '../core/runtime.ts';

const unsupported = (what: string) => () =>
  Promise.reject(new RuntimeError('refused', `the container runtime does not support ${what}`));

/** Defaults for the methods that the first release did not require. */
const DEFAULTS = {
  updateContainerResources: unsupported('resizing'),
  portForward: unsupported('port forwarding'),
  exportImage: unsupported('image volumes'),
  containerDiskBytes: () => Promise.resolve(0),
  imagePath: () => Promise.resolve(undefined),
  nodeStats: () => Promise.resolve(undefined),
} satisfies Partial<Runtime>;

/** @deprecated Implement `Runtime`. */
export interface ReleasedRuntime extends Omit<Runtime, 'version' | keyof typeof DEFAULTS> {
  version(): Promise<string | { readonly runtime: string }>;
}

export function fromReleasedRuntime(runtime: ReleasedRuntime): Runtime {
  const adapted: Partial<Runtime> = {
    async version() {
      const version = await runtime.version();
      return typeof version === 'string' ? version : version.runtime;
    },
    createContainer(sandboxId, config) {
      const security = {
        ...config.security,
        seccompUnconfined: config.security.seccomp.type === 'unconfined',
      };
      return runtime.createContainer(sandboxId, { ...config, security });
    },
    pullImage(image, credentials) {
      const withServer = credentials && { ...credentials, server: registryOf(image) };
      return runtime.pullImage(image, withServer);
    },
  };
  // Methods are bound, because a class with private fields does not accept the proxy as `this`.
  return new Proxy(adapted as Runtime, {
    get(_adapted, name): unknown {
      const value: unknown =
        Reflect.get(adapted, name) ?? Reflect.get(runtime, name) ?? Reflect.get(DEFAULTS, name);
      return typeof value === 'function' ? value.bind(runtime) : value;
    },
  });
}
