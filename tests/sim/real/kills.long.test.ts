await import('./kills.e2e.test.ts');
