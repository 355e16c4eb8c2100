import t from 'tap';
import { cborText } from '../../../../src/keyspace/json/encodings/cbor.ts';
import { UNMETERED } from '../../../../src/keyspace/json/meter.ts';
import { hex } from './stored.ts';

function check(t, cases: readonly (readonly [string, string])[]): void {
  for (const [digits, text] of cases) t.equal(cborText(hex(digits), UNMETERED), text, digits);
}

t.test('the examples of RFC 8949 become JSON', async (t) => {
  check(t, [
    ['1b ffffffffffffffff', '18446744073709551615'],
    ['39 03e7', '-1000'],
    ['f9 8000', '-0.0'],
    ['f9 3c00', '1.0'],
    ['f9 7bff', '65504.0'],
    ['f9 0001', '5.960464477539063e-8'],
    ['f9 0400', '0.00006103515625'],
    ['f9 c400', '-4.0'],
    ['fa 47c35000', '100000.0'],
    ['fb 3ff199999999999a', '1.1'],
    ['fb 7e37e43c8800759c', '1e+300'],
    ['62 225c', '"\\"\\\\"'],
    ['7f 657374726561 646d696e67 ff', '"streaming"'],
    ['bf 6161 01 6162 9f0203ff ff', '{"a":1,"b":[2,3]}'],
  ]);
});

t.test('typed arrays keep the exact values of their elements', async (t) => {
  check(t, [
    ['d840 42 01ff', '[1,255]'],
    ['d845 42 01ff', '[65281]'],
    ['d846 44 010000ff', '[4278190081]'],
    ['d847 48 feffffffffffffff', '[18446744073709551614]'],
    ['d848 42 01ff', '[1,-1]'],
    ['d84d 42 01ff', '[-255]'],
    ['d84e 44 010000ff', '[-16777215]'],
    ['d84f 48 0100000000000080', '[-9223372036854775807]'],
    ['d854 46 003c 5535 b15c', '[1.0,0.333251953125,300.25]'],
    ['d855 44 cdcccc3d', '[0.10000000149011612]'],
    ['d856 48 9a9999999999b93f', '[0.1]'],
    ['da00010000 44 803f 49c0', '[1.0,-3.140625]'],
    ['d855 40', '[]'],
  ]);
});

t.test('what is malformed or no JSON is refused with its cause', async (t) => {
  for (const [digits, message] of [
    ['', /cut off near offset 0/],
    ['9b ffffffffffffffff 01', /cut off near offset 10/],
    ['7b ffffffffffffffff 61', /cut off/],
    ['9f 01', /cut off/],
    ['01 01', /bytes after its end/],
    ['1c', /unknown form/],
    ['41 00', /byte string/],
    ['7f 01 ff', /in place of a string/],
    ['a1 01 01', /name that is no text/],
    ['f7', /0xf7, which is no JSON value/],
    ['f9 7e00', /the number NaN/],
    ['d854 42 00fc', /the number -Infinity/],
    ['c1 00', /unknown tag 1 /],
    ['d855 43 000000', /a part of a number/],
    ['81'.repeat(100_000), /nested more than 512 deep/],
  ] as const) {
    t.throws(() => cborText(hex(digits), UNMETERED), { name: 'Malformed', message });
  }
});
