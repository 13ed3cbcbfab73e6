using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Navigation;

public sealed class AddressTests
{
    [Fact]
    public void The_address_of_the_keys_page_reads_back()
    {
        KeysAddress address = new("/a b/"u8.ToArray(), "x&y"u8.ToArray(), "AQI", [0x2f, 0xff, 0x3d], ValueFormat.Hex, false);
        var back = KeysAddress.Parse(address.Link);
        Assert.Equal(address.Link, back.Link);
        Assert.Equal(address.Prefix, back.Prefix);
        Assert.Equal(address.Contains, back.Contains);
        Assert.Equal(address.Key, back.Key);
        Assert.Equal(address.Cursor, back.Cursor);
        Assert.Equal(ValueFormat.Hex, back.Format);
    }

    [Fact]
    public void The_trail_leads_from_the_root_to_the_open_folder()
    {
        KeysAddress address = new("/a/b/"u8.ToArray(), [], null, null, null, false);
        Assert.Equal(["All keys", "/a/", "b/"], address.Trail().Select(step => step.Name));
        Assert.Equal("/a/"u8.ToArray(), address.Trail()[1].Prefix);
    }

    [Theory]
    [InlineData("a", "b")]
    [InlineData("/pods/", "/pods0")]
    public void A_prefix_ends_at_the_next_key(string prefix, string end) =>
        Assert.Equal(System.Text.Encoding.UTF8.GetBytes(end), KeyRange.EndOfPrefix(System.Text.Encoding.UTF8.GetBytes(prefix)));

    [Fact]
    public void A_prefix_of_0xff_bytes_has_no_end()
    {
        Assert.Equal([0x62], KeyRange.EndOfPrefix([0x61, 0xff, 0xff]));
        Assert.Equal([0x00], KeyRange.EndOfPrefix([0xff, 0xff]));
    }

    [Fact]
    public void A_link_contains_only_set_parameters_and_reads_back()
    {
        KeysAddress address = KeysAddress.Of("/a/b"u8.ToArray()) with { Versions = new VersionChoice(17, 12), Order = new RowOrder(RowColumn.Size, true), Revision = 9 };
        Assert.Equal("ui/keys?prefix=/a/&rev=9&sort=-size&key=/a/b&versions=17-12", address.Link);
        Assert.Equal(address.Link, KeysAddress.Parse("https://node:2379/proxy/" + address.Link + "#top").Link);

        KeysAddress search = KeysAddress.OfFolder([]) with { Find = FindChoice.Of("a b", FindChoice.Names, isPattern: true, FindChoice.Folder) };
        Assert.Equal("ui/keys?find=a%20b&in=names&regex=1&scope=folder", search.Link);
        Assert.Equal(search.Find, KeysAddress.Parse(search.Link).Find);
    }

    [Theory]
    [InlineData("ui/keys")]
    [InlineData("ui/keys?rev=x&as=none&sort=&versions=3&find=")]
    public void Missing_and_invalid_parameters_are_ignored(string address) => Assert.Equal("ui/keys", KeysAddress.Parse(address).Link);
}
