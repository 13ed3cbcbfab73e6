using System.Text;
using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Browse;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Keys;

public sealed class LongKeyPageTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    [Fact]
    public async Task A_link_opens_its_long_key_and_an_unknown_one_opens_nothing()
    {
        (byte[] first, byte[] second) = (NewKey(), NewKey());
        _context.Store.Put(first, "first"u8.ToArray());
        _context.Store.Put(second, "second"u8.ToArray());
        NavigationManager navigation = _context.Services.GetRequiredService<NavigationManager>();
        navigation.NavigateTo(LinkOf(first));
        IRenderedComponent<LongKeyGate> page = _context.Render<LongKeyGate>(gate => gate.AddChildContent<KeysPage>());
        page.WaitForAssertion(() => Assert.Equal("first", page.Find("pre.value").TextContent));
        Assert.Equal(KeyText.Whole(first), page.Find("[aria-label='Copy the key']").GetAttribute("data-copy"));
        Assert.All(page.FindAll("a"), link => Assert.InRange(link.OuterHtml.Length, 1, 4000));
        Assert.Empty(page.FindAll(".key-curl"));

        await page.InvokeAsync(() => navigation.NavigateTo(LinkOf(NewKey())));
        page.WaitForAssertion(() => Assert.Contains("No key that you may read has this name.", page.Markup));
        Assert.Empty(page.FindAll(".keys"));

        await page.InvokeAsync(() => navigation.NavigateTo(LinkOf(second)));
        page.WaitForAssertion(() => Assert.Equal("second", page.Find("pre.value").TextContent));
    }

    [Fact]
    public void A_trail_is_whole_up_to_its_limit_and_then_skips_its_middle()
    {
        Assert.Equal(513, TrailOf(512).Count);
        IReadOnlyList<(string Name, byte[] Prefix)> trail = TrailOf(513);
        Assert.Equal("All keys a/ a/ a/ a/ …/ a/ a/ a/ a/", string.Join(' ', trail.Select(part => part.Name)));
        Assert.Equal([0, 1, 2, 3, 4, 509, 510, 511, 512, 513], trail.Select(part => part.Prefix.Length / 2));
        Assert.Equal(3, KeysAddress.OfFolder([.. "a/"u8, .. new byte[600_000], .. "/"u8]).Trail().Count);
    }

    [Fact]
    public async Task The_tree_opens_at_most_64_levels_by_itself()
    {
        for (int depth = 1; depth <= 70; depth++)
        {
            _context.Store.Put(HardValues.Repeat("a/", depth) + "b/x", "");
        }

        FolderTree tree = new(_context.Browser);
        await tree.LoadAsync(Encoding.UTF8.GetBytes(HardValues.Repeat("a/", 70)), 0, CallContext.None);
        static int OpenLevels(TreeFolder folder) => folder.Folders!.Where(inner => inner.IsOpen).Sum(inner => 1 + OpenLevels(inner));
        Assert.Equal(64, OpenLevels(tree.Root));
    }

    [Theory]
    [InlineData(4096, 5462)]
    [InlineData(4097, 500)]
    public void A_long_cursor_is_cut_in_its_link(int bytes, int mostCharacters)
    {
        byte[] cursor = [.. NewKey()[^(bytes - 1)..], 0];
        KeyText.Format(cursor);
        string text = PageCursor.ToLink(PageCursor.Encode(cursor))!;
        Assert.InRange(text.Length, mostCharacters - 100, mostCharacters);
        Assert.Equal(cursor, PageCursor.Decode(PageCursor.FromLink(text)));
        GC.KeepAlive(cursor);
    }

    [Fact]
    public void A_link_names_exactly_one_of_two_long_users()
    {
        string start = new('u', 5000);
        string link = AccessAddress.Start.Open(start + "a").Link;
        var address = AccessAddress.Parse(null, PageQuery.Of(link).Text("name", ""), null, null, null, null);
        Assert.InRange(link.Length, 1, 400);
        Assert.True(address.Names(start + "a"));
        Assert.False(address.Names(start + "b"));
        Assert.True(AccessAddress.Start.Open(start).Names(start));
    }

    private static IReadOnlyList<(string Name, byte[] Prefix)> TrailOf(int depth) =>
        KeysAddress.OfFolder(Encoding.UTF8.GetBytes(HardValues.Repeat("a/", depth))).Trail();

    /// <summary>As another member would write it: the key is not remembered.</summary>
    private static string LinkOf(byte[] key) => PageLinks.With(PageLinks.Keys, ("prefix", "app/"), ("key", KeyText.Format(key.AsSpan())));

    private static byte[] NewKey() => Encoding.UTF8.GetBytes(("app/".PadRight(19_000, 'x') + Guid.NewGuid()).PadRight(20_000, 'y'));
}
