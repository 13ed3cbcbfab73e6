using System.Text.Json.Nodes;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Tests.Formatting.Kubernetes;

public sealed class YamlWriterTests
{
    [Theory]
    [InlineData("plain text", "plain text")]
    [InlineData("", "\"\"")]
    [InlineData("true", "\"true\"")]
    [InlineData("off", "\"off\"")]
    [InlineData("12", "\"12\"")]
    [InlineData("1e3", "\"1e3\"")]
    [InlineData("0x1f", "\"0x1f\"")]
    [InlineData("12:30", "\"12:30\"")]
    [InlineData("2026-01-02", "\"2026-01-02\"")]
    [InlineData("100m", "100m")]
    [InlineData("1.2.3", "1.2.3")]
    [InlineData("a: b", "'a: b'")]
    [InlineData("{}", "'{}'")]
    [InlineData("it's: so", "'it''s: so'")]
    [InlineData("- x", "'- x'")]
    [InlineData("-x", "-x")]
    [InlineData(" x", "' x'")]
    [InlineData("a\tb", "\"a\\tb\"")]
    [InlineData("a\r\nb", "\"a\\r\\nb\"")]
    [InlineData("a\nb\n", "|\n  a\n  b")]
    [InlineData("a\nb", "|-\n  a\n  b")]
    [InlineData("a\n\n", "|+\n  a\n")]
    [InlineData(" a\nb\n", "|2\n   a\n  b")]
    public void Text_stays_text(string text, string written) => Assert.Equal($"t: {written}\n", YamlWriter.Write(new JsonObject { ["t"] = text }));

    [Fact]
    public void Lists_stand_below_their_name()
    {
        JsonNode value = JsonNode.Parse("""{"b":[{"x":[1,2],"y":{}},[true,null],[]],"a":1.50}""")!;
        Assert.Equal("a: 1.50\nb:\n- x:\n  - 1\n  - 2\n  \"y\": {}\n- - true\n  - null\n- []\n", YamlWriter.Write(value));
    }

    [Fact]
    public void Names_are_in_the_order_of_kubectl()
    {
        JsonObject value = new() { ["b"] = 1, ["a10"] = 1, ["a2"] = 1, ["a.b"] = 1, ["ab"] = 1, ["A"] = 1 };
        Assert.Equal("A: 1\na.b: 1\na2: 1\na10: 1\nab: 1\nb: 1\n", YamlWriter.Write(value));
    }

    [Fact]
    public void The_order_of_names_has_no_cycles()
    {
        string[] parts = ["", "0", "1", "9", "_", ".", "a", "é", "\u0663"];
        string[] names = [.. parts.SelectMany(a => parts.SelectMany(b => parts.Select(c => a + b + c))).Distinct().Order(NaturalOrder.Instance)];
        Assert.Empty(names.SelectMany((name, at) => names[(at + 1)..].Where(later => NaturalOrder.Instance.Compare(name, later) >= 0)));
    }

    [Theory]
    [InlineData("""[[[1,2],3],{"a":[[],{"b":"x\ny"}],"c":{"d":{}}}]""", "- - - 1\n    - 2\n  - 3\n- a:\n  - []\n  - b: |-\n      x\n      y\n  c:\n    d: {}\n")]
    [InlineData("""["x\n\ny"]""", "- |-\n  x\n\n  y\n")]
    [InlineData("1", "1\n")]
    public void Text_may_have_exactly_the_limit(string json, string yaml)
    {
        Assert.Equal(yaml, YamlWriter.Write(JsonNode.Parse(json), yaml.Length));
        Assert.Throws<OutputLimitException>(() => YamlWriter.Write(JsonNode.Parse(json), yaml.Length - 1));
    }

    [Fact]
    public void Deep_lists_are_written_once_and_only_up_to_the_limit()
    {
        JsonNode value = new JsonArray([.. Enumerable.Range(0, 10_000).Select(_ => (JsonNode?)null)]);
        for (int level = 0; level < 95; level++)
        {
            value = new JsonArray(value);
        }

        long start = GC.GetAllocatedBytesForCurrentThread();
        int length = YamlWriter.Write(value).Length;
        long written = GC.GetAllocatedBytesForCurrentThread();
        Assert.Throws<OutputLimitException>(() => YamlWriter.Write(value, 10_000));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - written, 0, length / 4);
        Assert.InRange(written - start, 0, 5L * length);
    }
}
