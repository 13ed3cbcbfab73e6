using System.Text;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Tests.Formatting;

public sealed class SyntaxBreakTests
{
    private const string Pem = "-----BEGIN CERTIFICATE-----\nMAYCAQECAQI=\n-----END CERTIFICATE-----\n";

    [Theory]
    [InlineData("[1]", "[1", "Json")]
    [InlineData("\uFEFF[1]", "\uFEFF[1", "Json")]
    [InlineData("[1]", "plain text", "Json")]
    [InlineData("<a>1</a>", "<a>1</b>", "Xml")]
    [InlineData("a: 1\nb:\n  c: 2\n", "a: 1\nb:\n  c: 2\n d: 3\n", "Yaml")]
    [InlineData("a = 1\nb = 2\n", "a = 1\nb = two\n", "Toml")]
    [InlineData("a = 1\nb = 2\n", "a = 1\na = 2\n", "Toml")]
    [InlineData("[server]\nhosts = [\"a\", \"b\"]", "[server]\nhosts = [\"a, \"b\"]", "Toml")]
    [InlineData(Pem, "-----BEGIN CERTIFICATE-----\nMAYCAQECAQI=\n", "Pem")]
    [InlineData(Pem, Pem + "-----BEGIN CERTIFICATE-----\nMAYCAQEC\n-----END CERTIFICATE-----\n", "Pem")]
    [InlineData(Pem, Pem + Pem, null)]
    [InlineData("[1]", "[2]", null)]
    [InlineData("[1,]", "[1,,]", "Json")]
    [InlineData("[1,,]", "[1,,,]", null)]
    [InlineData("[1]", "[1 /* c */]", "Json")]
    [InlineData("[1, /* c */ 2]", "[1 /* c */ 2]", "Json")]
    [InlineData("[1, /* c */ 2]", "[1, // d\n 3,]", null)]
    [InlineData("\uFEFF// a: b\r\n{\"a\": 1, \"b\": 2}\r\n// end", "// a: b\n{\"a\": 1 \"b\": 2}", "Json")]
    [InlineData("// no JSON {}", "// other", null)]
    [InlineData("a: 1\nb:\n  c: 2\n", "a: 1\nb:\n  c: 2\n  'c': 3\n", "Yaml")]
    [InlineData("a: 1\nb: 2\n", "a: 1\nb: {c: 1, c: 2}\n", "Yaml")]
    [InlineData("a: 1\nb: 2\n", "a: &a {c: 1}\nb:\n  <<: *a\n  <<: *a\n  c: 2\n---\na: 1\n", null)]
    [InlineData("a: 1\na: 2\n", "a: 1\na: 3\n", null)]
    [InlineData("a: 1\na: 2\n", "a: 1\na: [3\n", "Yaml")]
    [InlineData("A=1\nB=2\nC=text\n", "A=1\nB=2\nC=other text\n", null)]
    [InlineData("plain text", "a: 1\nb:\n  c: 2\n d: 3\n", null)]
    public void Only_a_valid_value_can_break(string before, string after, string? format) =>
        Assert.Equal(format, SyntaxBreak.Of("key"u8, Encoding.UTF8.GetBytes(before), Encoding.UTF8.GetBytes(after))?.Format.ToString());

    [Theory]
    [InlineData("db.yaml", "host: alpha", "host: [alpha", "Yaml")]
    [InlineData("DB.YML", "host: alpha", "host: [alpha", "Yaml")]
    [InlineData("db.yaml", "[1]", "[1, a]", null)]
    [InlineData("rate.json", "25", "25 per second", "Json")]
    [InlineData("a.json", "a: 1\nb: 2\n", "a: [\nb: 2\n", null)]
    [InlineData("a.toml", "[1, 2]", "[1, 2", "Json")]
    [InlineData("README.md", "- one\n- two\n", "- one\n- two\n\nSee the wiki.\n", null)]
    [InlineData("index.html", "<p>Closed</p>", "<p>Closed<br></p>", null)]
    [InlineData("app.properties", "a=1\nb=2\n", "a=http\nb=2\n", null)]
    [InlineData("config.prod", "a=1\nb=2\n", "a=http\nb=2\n", "Toml")]
    [InlineData("site.md/config", "a=1\nb=2\n", "a=http\nb=2\n", "Toml")]
    [InlineData("notes.txt", "[1]", "[1", "Json")]
    [InlineData("ca.txt", Pem, "-----BEGIN CERTIFICATE-----\n", "Pem")]
    public void The_name_decides_before_the_content(string key, string before, string after, string? format) => Assert.Equal(
        format, SyntaxBreak.Of(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(before), Encoding.UTF8.GetBytes(after))?.Format.ToString());

    [Theory]
    [InlineData("a.json", "[\"Köln\"]", "iso-8859-1", true)]
    [InlineData("a.yaml", "city: Köln", "iso-8859-1", true)]
    [InlineData("a.yaml", "<?xml version='1.0' encoding='ISO-8859-1'?><a>Köln</a>", "iso-8859-1", true)]
    [InlineData("a.xml", "<a encoding='x'>Köln</a>", "iso-8859-1", true)]
    [InlineData("a.xml", "<?xml version='1.0'?><a encoding='x'>Köln</a>", "iso-8859-1", true)]
    [InlineData("a.xml", "<?xml version='1.0' encoding='UTF-8'?><a>Köln</a>", "iso-8859-1", true)]
    [InlineData("a.xml", "<?xml version='1.0' encoding='ISO-8859-1'?><Köln/>", "iso-8859-1", false)]
    [InlineData("a.xml", "<?xml version='1.0' encoding='UTF-16'?><Köln/>", "utf-16", false)]
    [InlineData("a.xml", "<?xml version='1.0' encoding='UTF-16'?><Köln/>", "utf-16BE", false)]
    [InlineData("a.xml", "<?xml version='1.0' encoding = \"latin1\"?><Köln/>", "iso-8859-1", false)]
    [InlineData("a.xml", "<?xml version='1.0' encoding='UTF-16'?><a>Köln</a>", "iso-8859-1", true)]
    [InlineData("a.xml", "<?xml version='1.0' encoding='us-ascii'?><a>Köln</a>", "iso-8859-1", true)]
    [InlineData("a.xml", "<?xml version='1.0' encoding='ISO-8859-1'?><a>Köln</a>", "utf-16", true)]
    [InlineData("a.xml", "<?xml-stylesheet href='encoding.xsl'?><a>Köln</a>", "iso-8859-1", true)]
    [InlineData("a.txt", "Köln", "iso-8859-1", false)]
    public void Another_encoding_breaks_a_value_in_UTF8_unless_XML_declares_it(string name, string text, string encodingName, bool breaks)
    {
        var encoding = Encoding.GetEncoding(encodingName);
        byte[] key = Encoding.UTF8.GetBytes(name);
        byte[] other = [.. encoding.Preamble, .. encoding.GetBytes(text)];

        Assert.Equal(breaks, SyntaxBreak.Of(key, Encoding.UTF8.GetBytes(text), other) is not null);
        Assert.Equal(breaks, SyntaxBreak.OfNewKey(key, other) is not null);
        Assert.Null(SyntaxBreak.Of(key, other, other));
    }

    [Fact]
    public void An_invalid_value_does_not_break_in_another_encoding() =>
        Assert.Null(SyntaxBreak.Of("a"u8, "[Köln]"u8.ToArray(), Encoding.Latin1.GetBytes("[Köln]")));

    [Theory]
    [InlineData("[")]
    [InlineData("{b=")]
    public void Deeply_nested_toml_is_an_error(string opening) =>
        Assert.NotNull(DraftCheck.Of("a = " + string.Concat(Enumerable.Repeat(opening, 40_000)), ValueFormat.Toml));

    [Fact]
    public void Long_toml_is_checked_whole_wherever_its_first_part_ends()
    {
        string deep = string.Concat(Enumerable.Repeat("{a=", 60)) + "1" + new string('}', 60);
        string entries = $"b = \"\\\\\\U0001F600😀\"\nc = {deep}\n";
        for (int inFirstPart = 0; inFirstPart <= entries.Length; inFirstPart++)
        {
            string text = "#".PadRight((32 * 1024) - inFirstPart - 1) + "\n" + entries;
            Assert.Null(DraftCheck.Of(text, ValueFormat.Toml));
            Assert.Equal(4, DraftCheck.Of(text + "b = 1", ValueFormat.Toml)?.Line);
        }
    }

    [Theory]
    [InlineData("'''", "= \\ [ \"\n", "'''")]
    [InlineData("\"\"\"", "= \\\\ [ '\n", "\"\"\"")]
    [InlineData("[", "{b=1},\n", "]")]
    public void One_toml_value_may_span_several_parts(string start, string line, string end) =>
        Assert.Null(DraftCheck.Of($"a = {start}{string.Concat(Enumerable.Repeat(line, 10_000))}{end}\n", ValueFormat.Toml));

    [Theory]
    [InlineData(10)]
    [InlineData(40_000)]
    public void The_first_of_many_toml_mistakes_is_named(int count) =>
        Assert.Equal(2, DraftCheck.Of("a = 1\n" + string.Concat(Enumerable.Repeat("=\n", count)), ValueFormat.Toml)?.Line);

    [Fact]
    public void No_damaged_toml_makes_the_check_fail()
    {
        const string Valid = "# c\n[a.b]\nx = [1, 2.5e3, { y = \"z\\u00e9\" }]\nt = 2030-01-31T14:00:00Z\n[[c]]\ns = '''\nq'''\nh = 0xff\n";
        Assert.Null(TomlText.Check(Valid));
        Random random = new(1);
        for (int i = 0; i < 3000; i++)
        {
            string text = Valid;
            for (int change = 0; change < 3; change++)
            {
                int place = random.Next(text.Length);
                text = text[..place] + Valid[random.Next(Valid.Length)] + text[Math.Min(text.Length, place + random.Next(3))..];
            }

            Assert.InRange(TomlText.Check(text)?.Line ?? 1, 1, text.Split('\n').Length + 1);
        }
    }
}
