using AngleSharp.Dom;
using Bunit;
using Microsoft.AspNetCore.Components;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Cluster;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Leases;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Dashboard.Tests.Controls;

/// <summary>The requests of each view. A browser test runs them against a real node.</summary>
public sealed class CurlButtonTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    public CurlButtonTests()
    {
        _context.Leases.SecondsLeft[0xab] = 3000;
        _context.Leases.SecondsLeft[-0x4d] = 3000;
        _context.Store.Put("app/a", "1", 0xab);
        _context.Store.Put("/registry/pods/web", "1");
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("prefix=app/", "keys/app/?prefix&delimiter=/&limit=1000", "whole values")]
    [InlineData("prefix=app/&rev=2", "keys/app/?prefix&delimiter=/&limit=1000&revision=2", "replaces the revision")]
    [InlineData("prefix=/registry/pods/", "keys?key=/registry/pods/&prefix&delimiter=/&limit=1000", "whole values")]
    [InlineData("prefix=/", "keys?key=/&prefix&delimiter=/&limit=1000", "as in “/registry/pods/”")]
    [InlineData("prefix=app/&contains=x", "keys/app/?prefix&delimiter=/&limit=1000", "without “x”")]
    [InlineData("prefix=app/&sort=-size", "keys/app/?prefix&delimiter=/&limit=1000", "sorts by name")]
    [InlineData("prefix=app/&find=a%20%26b%2B", "search?text=a%20%26b%2B&fragments", "look like secrets")]
    [InlineData("prefix=app/a&find=a.&scope=folder&regex=1&word=1&in=names", "search/app/?text=a.&regex&wholeWord&in=names", "whole folder")]
    public void A_folder_and_a_search_have_their_command(string query, string path, string difference)
    {
        IElement dialog = Open<KeysPage>("/ui/keys?" + query);
        Assert.Equal([path], PathsOf(dialog)[..^1]);
        Assert.Contains(difference, dialog.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void The_root_also_lists_the_keys_with_a_leading_slash() => Assert.Equal(
        ["keys?prefix&delimiter=/&limit=1000", "keys?key=/&prefix&delimiter=/&limit=1000", "keys?prefix"], PathsOf(Open<KeysPage>("/ui/keys")));

    [Fact]
    public void An_open_key_comes_before_its_folder()
    {
        IElement dialog = Open<KeysPage>("/ui/keys?prefix=app/&key=app/a");
        Assert.Equal(
            ["key read", "key write", "key stream", "folder list", "folder with its subfolders", "etcdctl", "link"],
            dialog.QuerySelectorAll("figcaption").Select(caption => caption.TextContent));
        Assert.Equal(
            ["keys/app/a", "keys/app/a", "watch/app/a", "keys/app/?prefix&delimiter=/&limit=1000", "keys/app/?prefix"], PathsOf(dialog));
        Assert.Contains("curl -T value.txt ", dialog.TextContent, StringComparison.Ordinal);
        Assert.Contains("get -- app/a", dialog.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void A_past_key_is_only_read() => Assert.Equal(
        ["keys/app/a?revision=2", "keys/app/?prefix&delimiter=/&limit=1000&revision=2", "keys/app/?prefix&revision=2"],
        PathsOf(Open<KeysPage>("/ui/keys?prefix=app/&key=app/a&rev=2")));

    [Fact]
    public void The_url_of_a_write_never_ends_with_a_slash() =>
        Assert.Equal("keys?key=app%2F", PathsOf(Open<KeysPage>("/ui/keys?key=app/"))[1]);

    [Fact]
    public void A_plain_folder_names_no_difference_in_its_rows() =>
        Assert.DoesNotContain("The command", Open<KeysPage>("/ui/keys?prefix=app/").QuerySelector(".command__note")!.TextContent, StringComparison.Ordinal);

    [Theory]
    [InlineData("", "changes?prefix&limit=50", "watch?prefix")]
    [InlineData("key=app/a&as=text", "changes/app/a?limit=50", "watch/app/a")]
    [InlineData("prefix=app/&since=1h&at=9.1", "changes/app/?prefix&since=1h&limit=50&cursor=9.1", "watch/app/?prefix")]
    [InlineData("user=ann&kind=delete", "changes?prefix&user=ann&kind=delete&limit=50", "changes?prefix&follow&user=ann&kind=delete")]
    [InlineData("since=2&until=3", "changes?prefix&from=2&to=3&limit=50", null)]
    [InlineData("since=2020-01-31&until=2020-01-31T14:00:00.25%2B01:00",
        "changes?prefix&since=2020-01-31T00:00:00Z&until=2020-01-31T13:00:00.25Z&limit=50", null)]
    public void Changes_have_a_list_and_without_an_end_a_stream(string query, string list, string? stream)
    {
        IElement dialog = Open<ChangesPage>("/ui/changes?" + query);
        Assert.Equal(stream is null ? [list] : [list, stream], PathsOf(dialog));
        Assert.Equal(stream is null ? 0 : 1, dialog.QuerySelectorAll("code").Count(code => code.TextContent.StartsWith("curl -N ", StringComparison.Ordinal)));
        Assert.DoesNotContain("also returns", dialog.TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("key=app/a&end=app/k", "changes/app/?prefix&limit=50", "keys outside it")]
    [InlineData("key=app/a&end=%5Cx00", "changes?prefix&limit=50", "keys outside it")]
    [InlineData("prefix=app/x&key=app/a&end=app/z", "changes/app/x?prefix&limit=50", "keys outside it")]
    [InlineData("kind=put", "changes?prefix&limit=50", "also returns deletions")]
    [InlineData("busy=hide", "changes?prefix&limit=50", "also returns the changes of busy keys")]
    public void A_filter_that_the_api_lacks_is_named(string query, string list, string difference)
    {
        IElement dialog = Open<ChangesPage>("/ui/changes?" + query);
        Assert.Equal(list, PathsOf(dialog)[0]);
        Assert.All(dialog.QuerySelectorAll(".command"), command => Assert.Contains(difference, command.TextContent, StringComparison.Ordinal));
    }

    [Fact]
    public void A_forbidden_prefix_has_no_command()
    {
        _context.Changes.Failure = EtcdErrors.PermissionDenied;
        IElement dialog = Open<ChangesPage>("/ui/changes?prefix=other/");
        Assert.Empty(PathsOf(dialog));
        Assert.Contains("None of your roles", dialog.TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Masked_prefixes_are_a_difference(bool masks)
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = masks ? ["x"u8.ToArray()] : [] });
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?find=a");
        page.Find("button[title*=curl]").Click();
        Assert.Equal(masks, page.WaitForElement("dialog").TextContent.Contains("Only the dashboard masks", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("ann", "curl -u ann ", false)]
    [InlineData("system:admin", "curl -H \"Authorization: Bearer $TOKEN\" ", true)]
    [InlineData(";ann", "curl -H \"Authorization: Bearer $TOKEN\" ", true)]
    public void A_name_that_curl_would_split_gets_a_token(string user, string start, bool hasNote)
    {
        ClientCommands commands = new(new Uri("http://node:2379/"), user);
        Assert.StartsWith(start, commands.Curl("cluster"), StringComparison.Ordinal);
        Assert.Equal(hasNote, commands.NoteFor(CommandTarget.RestApi) is not null);
    }

    [Fact]
    public void A_search_that_finds_ids_and_keys_has_both_commands()
    {
        _context.Leases.SecondsLeft[0xa1] = 3000;
        Assert.Equal(["keys/a?prefix&keysOnly", "leases?limit=50"], PathsOf(Open<LeasesPage>("/ui/leases?find=a")));
    }

    [Fact]
    public void An_invalid_filter_has_no_command()
    {
        IElement dialog = Open<ChangesPage>("/ui/changes?since=soon");
        Assert.Empty(PathsOf(dialog));
        Assert.Contains("not a valid time", dialog.TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "leases?limit=50", "no keys")]
    [InlineData("after=-4d", "leases?limit=50&cursor=-4c", "no keys")]
    [InlineData("after=-1", "leases?limit=50&cursor=1", "no keys")]
    [InlineData("order=soonest", "leases?limit=50", "sorts by ID")]
    [InlineData("find=-77", "leases/-4d", "lease -4d")]
    [InlineData("find=app/", "keys/app/?prefix&keysOnly", "cannot search leases")]
    [InlineData("find=a", "keys/a?prefix&keysOnly", "cannot search leases")]
    [InlineData("find=fff", "leases?limit=50", "lists all of them")]
    public void Leases_have_their_command(string query, string path, string difference)
    {
        IElement dialog = Open<LeasesPage>("/ui/leases?" + query);
        Assert.Equal([path], PathsOf(dialog));
        Assert.Contains(difference, dialog.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void A_user_who_may_not_list_leases_gets_only_the_command_of_one_lease()
    {
        _context.Leases.ListRefusal = EtcdErrors.PermissionDenied;
        Assert.Empty(PathsOf(Open<LeasesPage>("/ui/leases")));
        Assert.Equal(["leases/ab"], PathsOf(Open<LeasesPage>("/ui/leases?lease=ab")));
    }

    [Fact]
    public void The_cluster_has_its_members_and_its_elections() =>
        Assert.Equal(["cluster", "elections", "elections?follow"], PathsOf(Open<ClusterPage>("/ui/cluster")));

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static string[] PathsOf(IElement dialog) =>
        [.. dialog.QuerySelectorAll("code").SelectMany(code => code.TextContent.Split("/api/v1/").Skip(1)).Select(path => path.TrimEnd('\''))];

    private IElement Open<TPage>(string address)
        where TPage : IComponent
    {
        IRenderedComponent<TPage> page = _context.Open<TPage>(address);
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".skeleton")), DashboardContext.Patience);
        page.Find("button[title*=curl]").Click();
        return page.WaitForElement("dialog", DashboardContext.Patience);
    }
}
