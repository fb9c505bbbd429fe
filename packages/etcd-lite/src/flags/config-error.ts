/** Settings that are valid by themselves but do not fit together, or refer to something that does not exist. The process exits with 1. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}
