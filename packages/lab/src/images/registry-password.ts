/** The file in a lab's images folder with the password of its registry. The image server creates it. */
export const REGISTRY_PASSWORD_FILE = 'registry-password';
