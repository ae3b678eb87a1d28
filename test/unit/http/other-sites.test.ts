import { expect, test } from 'vitest';
import { isBeyondOtherSites, refusalOfSite } from '../../../src/http/other-sites.ts';

test.each([
  ['the address of this host', { host: '127.0.0.1:8080' }],
  ['an IPv6 address', { host: '[::1]:8080' }],
  ['localhost', { host: 'LOCALHOST:8080' }],
  ['a name in the network of containers', { host: 'redis:8080' }],
  ['a service of Kubernetes', { host: 'redis.default.svc.cluster.local' }],
  ['its own name', { host: 'db.example.com' }],
  ['a page of its own', { host: 'localhost:8080', origin: 'http://localhost:8080', 'sec-fetch-site': 'same-origin' }],
  ['an address that somebody has typed', { host: 'localhost:8080', 'sec-fetch-site': 'none' }],
])('a server without a password answers %s', (_, headers) => {
  expect(refusalOfSite({ headers }, true, ['db.example.com'])).toBeUndefined();
});

test.each([
  ['a name that leads here', { host: 'evil.example:8080' }],
  ['no name', {}],
  ['a name that ends like an address', { host: '127.0.0.1.evil.example' }],
  ['a page of another site', { host: 'localhost:8080', origin: 'https://evil.example' }],
  ['a page of another port', { host: 'localhost:8080', origin: 'http://localhost:3000' }],
  ['a page without an origin', { host: 'localhost:8080', origin: 'null' }],
  ['an image of another site', { host: 'localhost:8080', 'sec-fetch-site': 'cross-site' }],
])('a server without a password refuses %s', (_, headers) => {
  expect(refusalOfSite({ headers }, true, [''])).toMatch(/^ERR /);
});

test('a server with a password answers by any name, but no other site', () => {
  expect(refusalOfSite({ headers: { host: 'db.example.com' } }, false, [])).toBeUndefined();
  expect(refusalOfSite({ headers: { host: 'db.example.com', origin: 'https://evil.example' } }, false, [])).toMatch(/^ERR /);
});

test('a link from another site is followed only by GET, into a window, and by a name that no stranger can own', () => {
  const link = { host: 'localhost', 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' };
  const isRefused = (method: string, changes: object): boolean => refusalOfSite({ method, url: '/', headers: { ...link, ...changes } }, true, []) !== undefined;
  expect(isRefused('GET', {})).toBe(false);
  expect([isRefused('POST', {}), isRefused('GET', { 'sec-fetch-dest': 'iframe' }), isRefused('GET', { host: 'evil.example' })]).toEqual([true, true, true]);
});

test('only what browsers do not send to other sites may carry commands', () => {
  expect(isBeyondOtherSites({ authorization: 'Bearer x' })).toBe(true);
  expect(isBeyondOtherSites({ 'content-type': 'application/json; charset=utf-8' })).toBe(true);
  expect(isBeyondOtherSites({ authorization: 'Basic eDp5' })).toBe(false);
  expect(isBeyondOtherSites({ 'content-type': 'text/plain; application/json' })).toBe(false);
  expect(isBeyondOtherSites({})).toBe(false);
});
