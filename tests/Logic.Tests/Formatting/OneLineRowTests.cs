using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Tests.Formatting;

/// <summary>How a key and its change are shortened for a row of one line.</summary>
public sealed class OneLineRowTests
{
    private const string Lease = "/registry/leases/kube-node-lease/ip-10-0-14-103.eu-west-1";

    [Theory]
    [InlineData("""{"role":"a","xlog_location":54490178}""", """{"role":"a","xlog_location":54633427}""", "xlog_location|54490178|54633427")]
    [InlineData("port = 80", "port = 81", "port|80|81")]
    [InlineData("old: 1", "new: 1", "|old: 1|new: 1")]
    [InlineData("blue", "red", "|blue|red")]
    [InlineData("at: 2027-01-04T19:00:28Z", "at: 2027-01-04T19:00:34Z", "at|2027-01-04T19:00:28Z|2027-01-04T19:00:34Z")]
    [InlineData("at: 2027-01-04T19:00:28.25Z", "at: 2027-01-04T19:00:24.60Z", "at|…28.25Z|…24.60Z")]
    [InlineData("at: 'aaaaaaaaaaaaaaaaaaaaa'", "at: 'bbbbbbbbbbbbbbbbbbbbb'", "at|'aaaaaaaaaaaaaaaaaaaaa'|'bbbbbbbbbbbbbbbbbbbbb'")]
    [InlineData("url: https://pay.example.com/", "url: https://pay.example.com/v2", "url|https://pay.example.com/|https://pay.example.com/v2")]
    [InlineData(null, "a: 1", "||a: 1")]
    public void A_field_is_named_once_and_long_values_begin_where_they_differ(string? before, string after, string expected)
    {
        DiffBrief brief = DiffBrief.Of(before is null ? null : ByteString.CopyFromUtf8(before), ByteString.CopyFromUtf8(after))!.Shorten();
        Assert.Equal(expected, $"{brief.Field}|{brief.Before}|{brief.After}");
    }

    [Theory]
    [InlineData("/short", "(/registry/leases/kube-node-lease)</ip-10-0-14-103.eu-west-1>")]
    [InlineData("/registry/leases/kube-node-lease/ip-10-0-14-104.eu-west-1", "(/registry/leases/kube-node-lease)</ip-10-0-14->103<.eu-west-1>")]
    [InlineData("/registry/events/kube-node-lease/ip-10-0-14-103.eu-west-1", "(/registry/)leases(/kube-node-lease)</ip-10-0-14-103.eu-west-1>")]
    [InlineData(Lease + "0", "(/registry/leases/kube-node-lease)</ip-10-0-14-103.eu-west->1")]
    public void The_word_that_differs_from_another_long_key_is_kept(string other, string expected) =>
        Assert.Equal(expected, string.Concat(KeyParts.Of(Lease, [Lease, other]).Select(part => part.Kind switch
        {
            KeyPartKind.Folder => $"({part.Text})",
            KeyPartKind.Name => $"<{part.Text}>",
            _ => part.Text,
        })));

    [Theory]
    [InlineData(36, 0)]
    [InlineData(37, 1)]
    public void Only_a_long_key_has_parts(int length, int parts) => Assert.Equal(parts, KeyParts.Of(new string('a', length), []).Count);

    [Fact]
    public void Only_a_few_characters_of_a_long_word_are_kept()
    {
        string side = new('a', 30);
        Assert.Equal([24, 14, 23], KeyParts.Of($"{side}1{side}", [$"{side}2{side}"]).Select(part => part.Text.Length));
    }

    [Fact]
    public void A_part_that_an_ellipsis_would_not_shorten_is_kept() =>
        Assert.Equal(new KeyPart("/a", KeyPartKind.Kept), KeyParts.Of($"{Lease}/a", [])[^1]);

    [Fact]
    public void No_character_is_split()
    {
        string start = new('-', 40);
        Assert.Equal([start, "😀", "---"], KeyParts.Of($"{start}😀---", [$"{start}😁---"]).Select(part => part.Text));
        Assert.Equal([start, "😀", "---"], KeyParts.Of($"{start}😀---", [$"{start}x---"]).Select(part => part.Text));
    }
}
