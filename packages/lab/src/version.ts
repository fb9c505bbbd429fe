import packageFile from '../../../package.json' with { type: 'json' };

/**
 * The version is defined only in the root package.json. The workspace packages are private, and their
 * versions never change.
 */
export const KUBELAB_VERSION = packageFile.version;
