using System.Text.Json;

namespace WebEtcd.SystemTests.Keys;

/// <summary>All pages of a list show one revision.</summary>
public sealed class ListTests(KeysNode node) : IClassFixture<KeysNode>
{
    [Theory]
    [InlineData("")]
    [InlineData("&delimiter=/")]
    [InlineData("&keysOnly")]
    public async Task All_pages_show_the_revision_of_the_first(string how)
    {
        string root = $"pages{how.Length}/";
        for (int i = 0; i < 45; i++)
        {
            (await node.Client.PutAsync($"/keys/{root}{i:d2}", $"old {i}")).Ok();
        }

        List<string> seen = [];
        string address = $"/keys/{root}?prefix&limit=10{how}";
        HashSet<long> revisions = [];
        for (string next = ""; ;)
        {
            JsonElement page = (await node.Client.GetAsync(address + next)).Ok().Json;
            revisions.Add(page.GetProperty("revision").GetInt64());
            seen.AddRange(page.GetProperty("keys").EnumerateArray().Select(kv => $"{kv.GetProperty("key")} {(kv.TryGetProperty("value", out JsonElement value) ? value : "")}"));
            Assert.True(how == "&delimiter=/" || page.GetProperty("count").GetInt32() == 45);
            if (!page.TryGetProperty("next", out JsonElement cursor))
            {
                break;
            }

            // Keys are written before and after the reader's place.
            next = $"&cursor={cursor}";
            (await node.Client.PutAsync($"/keys/{root}{seen.Count + 3:d2}", "new")).Ok();
            (await node.Client.SendAsync("DELETE", $"/keys/{root}{seen.Count + 4:d2}")).Ok();
            (await node.Client.PutAsync($"/keys/{root}{seen.Count}x", "new")).Ok();
        }
        Assert.Equal(Enumerable.Range(0, 45).Select(i => $"{root}{i:d2} {(how == "&keysOnly" ? "" : $"old {i}")}"), seen);
        Assert.Single(revisions);
    }

    [Theory]
    [InlineData("")]
    [InlineData("&delimiter=/")]
    public async Task A_list_without_values_has_the_leases(string how)
    {
        string? lease = (await node.Client.PutAsync("/keys/leased/a?ttl=600", "1")).Ok().Json.GetProperty("lease").GetString();
        JsonElement page = (await node.Client.GetAsync($"/keys/leased/?prefix&keysOnly{how}")).Ok().Json;
        Assert.Equal(lease, page.GetProperty("keys")[0].GetProperty("lease").GetString());
    }

    [Fact]
    public async Task Folders_group_the_keys_below_them()
    {
        foreach (string key in (string[])["f/a", "f/b/1", "f/b/2", "f/c/d/e", "f/z", "fx"])
        {
            (await node.Client.PutAsync($"/keys/{key}", "v")).Ok();
        }

        Assert.Equal("f/a f/b/:2 f/c/:1 f/z", await NamesAsync("/keys/f/?prefix&delimiter=/"));
        Assert.Equal("f/a f/b/:2 f/c/:1 f/z", await NamesAsync("/keys/f/?prefix&delimiter=/&limit=1"));
        Assert.Equal("f/:5 fx", await NamesAsync("/keys/f?prefix&delimiter=/"));
        Assert.Equal("f/b/1 f/b/2", await NamesAsync("/keys/f/b/?prefix"));
        Assert.Equal("", await NamesAsync("/keys/f/nothing?prefix"));
        Assert.Equal(5, (await node.Client.SendAsync("DELETE", "/keys/f/?prefix")).Ok().Json.GetProperty("deleted").GetInt32());
        Assert.Equal("fx", await NamesAsync("/keys/f?prefix"));
        Assert.Equal(0, (await node.Client.SendAsync("DELETE", "/keys/f/?prefix")).Ok().Json.GetProperty("deleted").GetInt32());
    }

    [Fact]
    public async Task A_page_of_large_values_ends_early_without_skipping_keys()
    {
        byte[] large = new byte[1_000_000];
        for (int i = 0; i < 12; i++)
        {
            (await node.Client.SendAsync("PUT", $"/keys/large/{i:d2}", large)).Ok();
        }

        foreach (string how in (string[])["", "&delimiter=/"])
        {
            KeysAnswer first = (await node.Client.GetAsync($"/keys/large/?prefix{how}")).Ok();
            Assert.True(first.Json.TryGetProperty("next", out _));
            Assert.Equal(string.Join(' ', Enumerable.Range(0, 12).Select(i => $"large/{i:d2}")), await NamesAsync($"/keys/large/?prefix{how}"));
        }
    }

    [Theory]
    [InlineData("&limit=0", "bad_parameter")]
    [InlineData("&limit=1001", "bad_parameter")]
    [InlineData("&delimiter=ab", "bad_parameter")]
    [InlineData("&cursor=", "bad_cursor")]
    [InlineData("&cursor=abc", "bad_cursor")]
    [InlineData("&cursor=NEXT&revision=2", "bad_parameter")]
    [InlineData("&cursor=NEXT&delimiter=/", "bad_cursor")]
    public async Task Invalid_list_parameters_are_refused(string how, string problem)
    {
        (await node.Client.PutAsync("/keys/bad/1", "")).Ok();
        (await node.Client.PutAsync("/keys/bad/2", "")).Ok();
        string next = (await node.Client.GetAsync("/keys/bad/?prefix&limit=1")).Ok().Json.GetProperty("next").GetString()!;
        Assert.Equal(problem, (await node.Client.GetAsync("/keys/bad/?prefix" + how.Replace("NEXT", next, StringComparison.Ordinal))).Problem);
        Assert.Equal("bad_cursor", (await node.Client.GetAsync($"/keys/other/?prefix&cursor={next}")).Problem);
    }

    /// <summary>The names on all pages in order; folders with their number of keys.</summary>
    private async Task<string> NamesAsync(string address)
    {
        List<string> names = [];
        for (string next = ""; ;)
        {
            JsonElement page = (await node.Client.GetAsync(address + next)).Ok().Json;
            IEnumerable<string> folders = page.TryGetProperty("folders", out JsonElement all) ? all.EnumerateArray().Select(folder => $"{folder.GetProperty("prefix")}:{folder.GetProperty("keys")}") : [];
            names.AddRange(folders.Concat(page.GetProperty("keys").EnumerateArray().Select(kv => kv.GetProperty("key").GetString()!)).Order(StringComparer.Ordinal));
            if (!page.TryGetProperty("next", out JsonElement cursor))
            {
                return string.Join(' ', names);
            }
            next = $"&cursor={cursor}";
        }
    }
}
