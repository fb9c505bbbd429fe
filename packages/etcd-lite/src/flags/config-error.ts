/**
 * Thrown for settings that are individually valid but inconsistent, or that refer to something that does not
 * exist. The process exits with code 1.
 */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}
