/** `node:https` is loaded on the first request, to save memory while the dashboard is idle. */
export const https = () => process.getBuiltinModule('node:https');
