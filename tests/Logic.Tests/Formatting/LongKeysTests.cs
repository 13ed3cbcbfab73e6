using System.Text;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Formatting;

public sealed class LongKeysTests
{
    [Fact]
    public void A_key_of_4_KiB_is_whole_and_a_longer_one_is_cut()
    {
        byte[] whole = Key(4096);
        Assert.Equal(Encoding.UTF8.GetString(whole), KeyText.Format(whole));
        Assert.Equal(Encoding.UTF8.GetString(whole), KeyText.Format(whole.AsSpan()));
        byte[] cut = Key(4097);
        Assert.Matches(@"^app/x{252}\\…\(3713-more-bytes-[0-9a-f]{32}\)y{128}$", KeyText.Format(cut));
        Assert.Equal(KeyText.Format(cut), KeyText.Format(cut.AsSpan()));
        Assert.NotEqual(KeyText.Format(cut), KeyText.Format(Key(4097)));
        Assert.Equal(cut, KeyText.Parse(KeyText.Whole(cut)));
    }

    [Theory]
    [InlineData("鍵", 455, false)]
    [InlineData("鍵", 456, true)]
    [InlineData("鍵", 1300, true)]
    [InlineData("a/", 2048, false)]
    [InlineData(" ", 1366, true)]
    [InlineData("\u0001", 682, false)]
    [InlineData("\u0001", 683, true)]
    public void A_key_is_cut_by_the_length_that_it_has_in_an_address(string part, int count, bool isCut)
    {
        byte[] key = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(part, count)));
        Assert.Equal(isCut, LongKeys.HasMark(KeyText.Format(key)));
        Assert.Equal(key, KeyText.Parse(KeyText.Format(key)));
    }

    [Fact]
    public void The_last_part_stays_visible_and_names_files()
    {
        byte[] key = [.. Key(5000), .. "/alpha"u8];
        Assert.EndsWith("y/alpha", KeyText.Format(key));
        Assert.Equal("alpha", KeyText.LastPart(key));
        Assert.Equal(new string('b', 200), KeyText.LastPart([.. key, .. Encoding.UTF8.GetBytes($"/{new string('b', 200)}//")]));
    }

    [Fact]
    public void The_cut_splits_no_character()
    {
        Assert.StartsWith("a" + HardValues.Repeat("😀", 63) + @"\…(", KeyText.Format(Encoding.UTF8.GetBytes("a" + HardValues.Repeat("😀", 2000))));
        Assert.EndsWith(")" + HardValues.Repeat("😀", 32) + "a", KeyText.Format(Encoding.UTF8.GetBytes(HardValues.Repeat("😀", 2000) + "a")));
        Assert.StartsWith(HardValues.Repeat(@"\x80", 253) + @"\…(", KeyText.Format([.. Enumerable.Repeat((byte)0x80, 5000)]));
    }

    [Fact]
    public void The_text_of_a_key_in_use_can_be_parsed_and_edited()
    {
        byte[] key = Key(100_000);
        string text = KeyText.Format(key);
        Assert.Equal(key, KeyText.Parse(text));
        Assert.Equal([.. "new/"u8, .. key[4..], .. "-copy"u8], KeyText.Parse("new/" + text[4..] + "-copy"));
        Assert.Null(KeyText.TryParse(text + text, out _));
        GC.KeepAlive(key);
    }

    [Fact]
    public void An_unknown_mark_is_refused_and_a_key_that_looks_like_one_is_none()
    {
        string text = KeyText.Format(Key(5000).AsSpan());
        Assert.True(LongKeys.HasMark(text));
        Assert.True(LongKeys.HasMark(text.Replace(@"\…", @"\\\…")));
        Assert.Null(KeyText.TryParse(text, out string? problem));
        Assert.StartsWith("The shortened name at position 257 is not known.", problem);
        Assert.Null(KeyText.TryParse(text.Replace(")", ""), out string? ofBrokenMark));
        Assert.Equal(problem, ofBrokenMark);

        byte[] lookalike = Encoding.UTF8.GetBytes(text);
        Assert.False(LongKeys.HasMark(KeyText.Format(lookalike)));
        Assert.Equal(lookalike, KeyText.Parse(KeyText.Format(lookalike)));
    }

    [Fact]
    public async Task A_mark_leads_to_exactly_its_key_or_folder_among_similar_ones()
    {
        FakeStore store = new();
        byte[] key = Key(9000);
        store.Put(key, []);
        store.Put(key[..4096], []);
        store.Delete(Encoding.UTF8.GetString(key));
        store.Put(Key(9000), []);
        for (int i = 0; i < 5001; i++)
        {
            store.Put(key[..300], []);
        }

        async Task<byte[]?> FindAsync(string text)
        {
            ReadOnlyMemory<byte>? middle = await LongKeys.FindAsync(text, new FakeChangeLogService(store), CallContext.None);
            byte[]? parsed = KeyText.TryParse(text, out _);
            Assert.Equal(middle is null, parsed is null);
            return parsed;
        }

        Assert.Equal(key, await FindAsync(KeyText.Format(key.AsSpan())));
        Assert.Equal(key[..8990], await FindAsync(KeyText.Format(key.AsSpan(..8990))));
        Assert.Null(await FindAsync(KeyText.Format(Key(9000).AsSpan())));
        Assert.Null(await FindAsync(@"app/\…(1-more-bytes-00000000000000000000000000000000)"));
    }

    [Fact]
    public void The_range_of_a_watch_or_a_permission_is_cut() =>
        Assert.InRange(RangeText.Of(Key(100_000), Key(100_001)).ToString().Length, 850, 950);

    [Fact]
    public void Names_of_users_are_cut_above_4096_characters_and_their_links_differ()
    {
        string whole = new('u', 4096);
        Assert.Equal((whole, whole), (NameText.Of(whole), NameText.InLink(whole)));
        Assert.Equal(whole[..256] + "…", NameText.Of(whole + "a"));
        Assert.Equal(289, NameText.InLink(whole + "a").Length);
        Assert.NotEqual(NameText.InLink(whole + "a"), NameText.InLink(whole + "b"));
    }

    /// <summary>Each key has another middle, because the marks of all tests are remembered.</summary>
    private static byte[] Key(int length) => Encoding.UTF8.GetBytes(("app/".PadRight(length - 300, 'x') + Guid.NewGuid()).PadRight(length, 'y'));
}
