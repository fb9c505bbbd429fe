await import('./planted-bugs.e2e.test.ts');
await import('./configurations.e2e.test.ts');
await import('./real/kills.e2e.test.ts');
