using System.Text;
using System.Text.Json;
using WebEtcd.Node.Audit;

namespace WebEtcd.Node.Tests.Audit;

/// <summary>Keys are readable and searchable, and cannot break a line into two.</summary>
public sealed class AuditLineTests
{
    [Theory]
    [InlineData("/config/größe \"a\\b\"", """ "key":"/config/größe \"a\\b\"" """)]
    [InlineData("two\nlines\u001b[31m", """ "key":"two\nlines\u001B[31m" """)]
    [InlineData("", """ "way":"grpc" """)]
    public void A_text_key_is_written_as_text(string key, string expected)
    {
        string line = LineOf(Encoding.UTF8.GetBytes(key));
        Assert.Contains(expected.Trim(), line, StringComparison.Ordinal);
        Assert.Equal(line.Length - 1, line.IndexOf('\n', StringComparison.Ordinal));
    }

    [Fact]
    public void A_binary_key_is_written_in_base64_with_a_suffix_in_the_name()
    {
        byte[] key = [1, 0xFF, 2];
        var line = JsonElement.Parse(LineOf(key));
        Assert.False(line.TryGetProperty("key", out _));
        Assert.Equal(key, line.GetProperty("key64").GetBytesFromBase64());
        Assert.Equal("text", Assert.Single(line.GetProperty("keys").EnumerateArray()).GetString());
        Assert.Equal(key, Assert.Single(line.GetProperty("keys64").EnumerateArray()).GetBytesFromBase64());
    }

    [Fact]
    public void A_long_key_is_cut_between_characters_and_marked()
    {
        var line = JsonElement.Parse(LineOf(Encoding.UTF8.GetBytes("x" + new string('ö', 5000))));
        Assert.Equal("x" + new string('ö', 511), line.GetProperty("key").GetString());
        Assert.True(line.GetProperty("cut").GetBoolean());
        Assert.False(JsonElement.Parse(LineOf("short"u8.ToArray())).TryGetProperty("cut", out _));
    }

    private static string LineOf(byte[] key)
    {
        var line = AuditLine.Begin(DateTimeOffset.UnixEpoch);
        line.Text("way", "grpc");
        line.Key("key", key);
        line.Keys("keys", [key, "text"u8.ToArray()]);
        return Encoding.UTF8.GetString(line.End());
    }
}
