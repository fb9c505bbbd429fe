await import('./compose.e2e.test.ts');
