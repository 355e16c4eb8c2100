import t from 'tap';
import { harnessWith } from '../shop.ts';

/** The values are those of Redis 8.0, for the first document. */
const RECORDED: Record<string, [expression: string, value: unknown][]> = {
  'operators bind and compute': [
    ['1 + 2 * 3 ^ 2', '19'],
    ['2 ^ 3 ^ 2', '512'],
    ['7 - 2 - 1', '4'],
    ['-7 % 4', '-3'],
    ['@price / 4', '0.375'],
    ['"3" * @stock', '9'],
    ['!1 == 2', '1'],
    ['1 + !0 + 1', '1'],
    ['!!5', '5'],
    ['0 || 1 && 0', '0'],
    ['0 && @missing', '0'],
    ['1 || @missing', '1'],
    ['.5', '5'],
  ],
  'numbers have twelve digits, unless they are 64-bit integers': [
    ['1 / 3', '0.333333333333'],
    ['1e20', '1e+20'],
    ['2 ^ 62', '4611686018427387904'],
    ['2 ^ 63', '9.22337203685e+18'],
    ['1e-7', '1e-07'],
    ['0 * -1', '0'],
    ['1 / 0', 'inf'],
    ['-inf', '-inf'],
    ['123456789012.5', '123456789012'],
    ['0.1 + 0.2', '0.3'],
    ['abs("x")', 'nan'],
  ],
  'powers and logarithms are exact where they can be': [
    ['10 ^ 15', '1000000000000000'],
    ['3 ^ 33', '5559060566555523'],
    ['27 ^ (1 / 3)', '3'],
    ['2 ^ -1074', '4.94065645841e-324'],
    ['2 ^ 1024', 'inf'],
    ['-2 ^ 3', '-8'],
    ['0 ^ -1', 'inf'],
    ['-1 ^ +inf', '1'],
    ['0.5 ^ +inf', '0'],
    ['1.0001 ^ 10000', '2.71814592682'],
    ['log2(8) == 3', '1'],
    ['log2(10)', '3.32192809489'],
    ['log(0)', '-inf'],
    ['log(10)', '2.30258509299'],
    ['exp(1)', '2.71828182846'],
    ['sqrt(2)', '1.41421356237'],
    ['floor(-1.5)', '-2'],
    ['ceil(1.2)', '2'],
  ],
  'values of different types compare': [
    ['"10" < 9', '0'],
    ['"10" < "9"', '1'],
    ['"a" == 1', '0'],
    ['"a" < 1', { error: "Error converting string 'a' to number" }],
    ['NULL == NULL', '1'],
    ['NULL < -5', '1'],
    ['split("a,b") == split("a,c")', '1'],
    ['split("a") < 1', { error: "Error converting string '(null)' to number" }],
    ['NULL + 1', { error: 'Could not convert value to a number' }],
  ],
  'string functions count bytes': [
    ['upper(@title)', 'RED SHOES'],
    ['lower("ABC") == "abc"', '1'],
    ['lower(1)', null],
    ['strlen("a\\"b")', '3'],
    ['"a\\\\b"', 'a\\b'],
    ['contains("aaa", "aa")', '2'],
    ['contains("ab", "")', '3'],
    ['startswith(@title, "red")', '1'],
    ['substr("abcdef", 1, 3)', 'bcd'],
    ['substr("abcdef", -2, -1)', 'e'],
    ['substr("abcdef", -9, 2)', ''],
    ['substr("abcdef", 2, 99)', 'cdef'],
    ['substr(1, 1, 1)', { error: 'Invalid type for substr. Expected string' }],
    ['format("%s%%%s%s", 1.5, NULL, "x")', '1.5%(null)x'],
    ['format("%s")', { error: 'Not enough arguments for format' }],
    ['format("%d", 1)', { error: 'Unknown format specifier passed' }],
    ['format("%")', { error: 'Bad format string!' }],
    ['split(" a, b,,c ")', ['a', 'b', 'c']],
    ['split("a-b;+c+", "-;", "+")', ['a', 'b', 'c']],
    ['to_number(" 1e2")', '100'],
    ['to_number("0x10")', { error: "to_number: cannot convert string '0x10'" }],
    ['to_str(1 / 3)', '0.333333333333'],
    ['to_str(NULL)', ''],
  ],
  'times are formatted in UTC': [
    ['timefmt(1700000000)', '2023-11-14T22:13:20Z'],
    ['timefmt(-1e11)', '-1199-02-15T14:13:20Z'],
    ['timefmt(1e20)', null],
    ['timefmt("x")', null],
    ['timefmt(0, "")', null],
    ['timefmt(1609459200, "%G %g %V %U %W %j %u %w")', '2020 20 53 00 00 001 5 5'],
    [
      'timefmt(1700000000, "%c|%D|%r|%k|%l|%P|%Z|%z")',
      'Tue Nov 14 22:13:20 2023|11/14/23|10:13:20 PM|22|10|pm|GMT|+0000',
    ],
    ['timefmt(1e9, "%10Y|%-d|%_m|%^a|%#b|%Ey|%5a|%Q|%")', '0000002001|9| 9|SUN|SEP|01|  Sun|%Q|%'],
    ['minute(1700000000.5)', '1699999980'],
    ['hour(1700000000)', '1699999200'],
    ['day(1700000000)', '1699920000'],
    ['month(1700000000)', '1698796800'],
    ['year(1700000000)', '2023'],
    ['monthofyear(1700000000)', '10'],
    ['dayofmonth(1700000000)', '14'],
    ['dayofweek(1700000000)', '2'],
    ['dayofyear(1700000000)', '317'],
    ['day(-1)', null],
  ],
  'times are parsed as by strptime': [
    ['parsetime("2023-11-14T22:13:20Z", "%FT%TZ")', '1700000000'],
    ['parsetime("14 nov 23 10:13 pm", "%d %B %y %I:%M %p")', '1699999980'],
    ['parsetime("2024 060", "%Y %j")', '1709164800'],
    ['parsetime("2024 10 Mon", "%Y %U %a")', '1710115200'],
    ['parsetime("2024 10 0", "%Y %W %w")', '1710028800'],
    ['parsetime("12:30 +0200", "%R %z")', '-2209030200'],
    ['parsetime("2023", "%Y")', '1672444800'],
    ['parsetime("1700000000", "%s")', '1700000000'],
    ['parsetime("2023-13-01", "%F")', null],
    ['parsetime("20230230 and more", "%Y%m%d")', '1677715200'],
  ],
  'distances are in metres': [
    ['geodistance(@place, "11,21")', '152397.1'],
    ['geodistance(@place, 11, 21)', '152397.1'],
    ['geodistance(10, 20, "11 21")', '152397.1'],
    ['geodistance(10, 20, 11, 21)', '152397.1'],
    ['geodistance("a", "b")', { error: 'Invalid geo string' }],
    ['geodistance("1,2", NULL)', 'nan'],
  ],
  'a missing property is an error unless it is guarded': [
    ['exists(@missing)', '0'],
    ['exists(@price)', '1'],
    ['exists(NULL)', '1'],
    [
      '@missing + 1',
      {
        error:
          'Could not find the value for a parameter name, consider using EXISTS if applicable for missing',
      },
    ],
    ['@body', { error: 'Property `body` not loaded nor in pipeline' }],
  ],
  'a syntax error names its place': [
    ['1 +', { error: "Syntax error at offset 2 near '1'" }],
    ['@price -1', { error: "Syntax error at offset 7 near '-1'" }],
    ['1 < 2 < 3', { error: "Syntax error at offset 6 near '2'" }],
    ['(1', { error: "Syntax error at offset 1 near '1'" }],
    ['', { error: "Syntax error at offset 0 near ''" }],
    ['1 "x"', { error: 'Syntax error at offset 2 near \'"x"\'' }],
    ['foo', { error: "Unknown symbol 'foo'" }],
    ['foo(1)', { error: "Unknown function name 'foo'" }],
    ['abs()', { error: "Function 'abs' expects 1 arguments, but got 0" }],
    ['split()', { error: "Function 'split' expects between 1 and 3 arguments, but got 0" }],
  ],
};

const { run } = harnessWith();

function evaluated(expression: string): unknown {
  const reply = run('FT.AGGREGATE i * LOAD 3 stock place missing LIMIT 0 1 APPLY', expression);
  return Array.isArray(reply) ? reply[1].at(-1) : reply;
}

for (const [title, cases] of Object.entries(RECORDED))
  t.test(title, async (t) => {
    for (const [expression, value] of cases) t.same(evaluated(expression), value, expression);
  });

t.test('case evaluates only the branch that it takes', async (t) => {
  t.equal(evaluated('case(exists(@missing), @missing, "none")'), 'none');
  t.equal(evaluated('case(@price, @price, @missing)'), '1.5');
});

t.test('an argument of the wrong type is named', async (t) => {
  t.match(evaluated('strlen(1)'), { error: /^Invalid type for argument 0 in function 'strlen'/ });
});

t.test('nesting and chains are bounded', async (t) => {
  const nested = (depth) => `${'('.repeat(depth)}1${')'.repeat(depth)}`;
  t.equal(evaluated(nested(127)), '1');
  t.match(evaluated(nested(100_000)), { error: /128 levels of nesting/ });
  t.match(evaluated('!'.repeat(100_000)), { error: /128 levels of nesting/ });
  t.equal(evaluated(`1${' + 1'.repeat(1023)}`), '1024');
  t.match(evaluated(`1${' + 1'.repeat(1024)}`), { error: /1024 operators/ });
});
