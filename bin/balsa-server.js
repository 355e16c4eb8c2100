#!/usr/bin/env node
// What npm installs as `balsa-server`, on every system. The file of that name also sets up glibc's allocator.
import { createRequire } from 'node:module';

createRequire(import.meta.url)('../dist/bundle/main.cjs');
