using Google.Protobuf;
using WebEtcd.Logic.Diffs;

namespace WebEtcd.Logic.Tests.Diffs;

public sealed class DiffBriefTests
{
    [Theory]
    [InlineData("8000", "80", "8000", "80", false)]
    [InlineData("{\"url\":\"x\",\"timeoutMs\":8000}", "{\"url\":\"x\",\"timeoutMs\":80}", "\"timeoutMs\": 8000", "\"timeoutMs\": 80", false)]
    [InlineData("a\nb\nc", "a\nB\nC", "b", "B", true)]
    [InlineData(null, "new", null, "new", false)]
    [InlineData(null, "{\"a\":1}", null, "{ \"a\": 1 }", false)]
    [InlineData("{\"a\":1,\"b\":2}", "{\"a\":3,\"b\":2}", "\"a\": 1", "\"a\": 3", false)]
    [InlineData("old", null, "old", null, false)]
    [InlineData("host=10.0.0.7;user=shop;pool=20", "host=10.0.0.7;user=shop;pool=2", "…hop;pool=20", "…hop;pool=2", false)]
    [InlineData("renewTime: 2026-12-26T06:16:19.049Z", "renewTime: 2026-12-26T06:16:21.003Z", "renewTime: 2026-12-26T06:16:19.049Z", "renewTime: 2026-12-26T06:16:21.003Z", false)]
    [InlineData("image: registry.example.com/team/shop/frontend/web-server:1.24", "image: registry.example.com/team/shop/frontend/web-server:1.25", "image: …server:1.24", "image: …server:1.25", false)]
    [InlineData("a", "a\u202Eb", "a", "a<U+202E>b", false)]
    [InlineData("{\"a\":1}", "{\"a\":1,\"b\":2}", null, "\"b\": 2", false)]
    [InlineData("a: 1\n", "a: 1\nx: [1]", null, "x: [1]", false)]
    [InlineData("a: 1\nx: [1]", "a: 1\n", "x: [1]", null, false)]
    [InlineData("a\nb", "a\n\nb", null, "(empty line)", false)]
    [InlineData("", "x", "", "x", false)]
    [InlineData("on", "on ", "on", "on␣", false)]
    [InlineData("on", "off ", "on", "off␣", false)]
    [InlineData("on", "on\n", "on", "on↵", false)]
    [InlineData(null, " on\t", null, "␣on⇥", false)]
    [InlineData("a ", "a\u00a0", "a␣", "a<U+00A0>", false)]
    [InlineData("a\nb", "a\r\nb", "a", "a<CR>", false)]
    [InlineData("{\"a\":1}", "{\"a\": 1}", "{\"a\":1}", "{\"a\":␣1}", false)]
    public void The_first_difference_is_shown(string? before, string? after, string? from, string? to, bool hasMore) =>
        Assert.Equal(new DiffBrief(from, to, hasMore), DiffBrief.Of(Bytes(before), Bytes(after)));

    [Fact]
    public void The_same_value_has_none() => Assert.Null(DiffBrief.Of(Bytes("a"), Bytes("a")));

    [Fact]
    public void A_long_line_is_cut_between_characters()
    {
        string smiles = string.Concat(Enumerable.Repeat("😀", 100));
        DiffBrief brief = DiffBrief.Of(null, Bytes("a" + smiles))!;
        Assert.EndsWith("😀…", brief.After, StringComparison.Ordinal);
        Assert.InRange(brief.After!.Length, 40, 60);
    }

    private static ByteString? Bytes(string? text) => text is null ? null : ByteString.CopyFromUtf8(text);
}
