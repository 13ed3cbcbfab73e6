using Microsoft.Extensions.Time.Testing;
using WebEtcd.Logic.Values;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Services.Browsing;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services.Browsing;

public sealed class ValueWorkTests
{
    [Fact]
    public async Task Searches_that_wait_for_their_excerpts_leave_room_for_other_callers_and_stop_when_they_are_abandoned()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await PutAsync(node, keys: 2, valueBytes: 200_000);
        int started = 0;
        FindQuery plain = new(default, "x", 10) { InNames = false, InValues = true };
        FindQuery costly = plain with
        {
            ExcerptSource = (_, _) => Interpretation.Run<byte[]?>(
                () =>
                {
                    Interlocked.Increment(ref started);
                    ValueBudget.Hold(ValueBudget.SmallBytes + 1);
                    return null;
                },
                _ => null),
        };

        CallContext crowd = new() { Origin = new CallOrigin(default, "10.0.0.1") };
        using CancellationTokenSource callers = new();
        TaskCompletionSource<bool> released = new();
        _ = node.Get<Ledger>().Threads.RunOnValueThreadAsync(() => released.Task.Result, CancellationToken.None);
        try
        {
            Task[] searches = [.. Enumerable.Range(0, 40).Select(_ => CountHitsAsync(node, costly, crowd, callers.Token))];
            await Patience.UntilAsync(() => Volatile.Read(ref started) >= 1);
            Assert.Equal(0, node.Get<ClientMemory>().Responses.Share.UsedBytes);
            Assert.Equal(2, await CountHitsAsync(node, plain, CallContext.None, CancellationToken.None).Soon());
            await callers.CancelAsync();
            foreach (Task search in searches)
            {
                await Assert.ThrowsAnyAsync<OperationCanceledException>(search.Soon);
            }
        }
        finally
        {
            released.SetResult(true);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_search_that_outgrows_its_grant_reports_each_key_of_its_revision_once(bool isPattern)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await PutAsync(node, keys: 4, valueBytes: 100_000);
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("x") }, CallContext.None);
        List<long> grants = [];
        FindQuery query = new(default, "x", 10)
        {
            IsPattern = isPattern,
            InValues = true,
            ExcerptSource = (key, _) =>
            {
                Grant.Expect(key.SequenceEqual("k2"u8) ? WorkKind.PatternBytes : 0);
                grants.Add(Grant.Current!.Bytes);
                return null;
            },
        };

        List<string> found = [];
        await foreach (FindProgress progress in node.Get<IKeyBrowserService>().FindAsync(query, CallContext.None))
        {
            found.AddRange(progress.Hits.Select(static hit => System.Text.Encoding.UTF8.GetString(hit.Key)));
            await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("ax") }, CallContext.None);
        }

        Assert.Equal(["x", "k0", "k1", "k2", "k3"], found);
        Assert.True(grants[^1] > grants[0]);
        Assert.Equal(0, node.Get<Ledger>().Memory.Work.UsedBytes);
    }

    [Fact]
    public void A_repeated_search_skips_the_values_that_it_has_reported()
    {
        FindQuery query = new(default, "x", 10) { InNames = false, InValues = true };
        using TextMatcher matcher = new("x", isPattern: false);
        using NameMatcher names = new(query, matcher);
        HitCollector collector = new(query, names, matcher, skippedHits: 1) { LooksAtValues = true };
        collector.Visit(new() { Key = "a"u8, Value = "x"u8 });
        collector.Visit(new() { Key = "b"u8, Value = "x"u8 });
        Assert.Equal("b"u8.ToArray(), Assert.Single(collector.Take()).Key);
    }

    [Fact]
    public async Task A_search_makes_its_excerpts_once_it_holds_64_KiB()
    {
        FindQuery query = new(default, "x", 10) { InNames = false, InValues = true };
        using TextMatcher matcher = new("x", isPattern: false);
        using NameMatcher names = new(query, matcher);
        HitCollector collector = new(query with { ExcerptSource = (_, _) => null }, names, matcher) { LooksAtValues = true };
        collector.Visit(new() { Key = "a"u8, Value = AuthNode.Bytes(new string('x', 64 * 1024)).Span });
        Assert.False(collector.HoldsEnough);
        collector.Visit(new() { Key = "b"u8, Value = "x"u8 });
        Assert.True(collector.HoldsEnough);
        await collector.MakeExcerptsAsync(Interpretation.Host.Ledger.Threads, TestContext.Current.CancellationToken);
        Assert.False(collector.HoldsEnough);
    }

    [Fact]
    public async Task Hits_and_previews_share_a_long_key_with_the_index()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        foreach (string end in (string[])["a", "b"])
        {
            await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(new string('k', 4096) + end), Value = AuthNode.Bytes("v") }, CallContext.None);
        }

        IKeyBrowserService browser = node.Get<IKeyBrowserService>();
        FolderPage folder = await browser.ListFolderAsync(new FolderQuery(default, (byte)'/', default, null, 10), CallContext.None);

        // Arrays are compared by reference.
        byte[][] keys = [.. folder.Entries.Select(entry => entry.Name)];
        foreach (string text in (string[])["k", "v"])
        {
            List<FindProgress> all = await browser.FindAsync(new FindQuery(default, text, 10) { InValues = true }, CallContext.None).ToListAsync();
            Assert.True(keys.SequenceEqual(all.SelectMany(progress => progress.Hits).Select(hit => hit.Key)));
        }

        IReadOnlyList<KeyPreview> previews = await browser.PreviewAsync(new PreviewQuery(keys, 10), CallContext.None);
        Assert.True(keys.SequenceEqual(previews.Select(preview => preview.Key)));
    }

    [Fact]
    public void A_failure_is_logged_once_a_minute_and_without_its_message()
    {
        using CapturedLogs logs = new();
        FakeTimeProvider time = new(DateTimeOffset.UnixEpoch);
        ValueFailureLog log = new(logs, time);
        FormatException error = Assert.Throws<FormatException>(() => Guid.Parse("{hunter2"));
        foreach (int second in (int[])[0, 59, 60])
        {
            time.SetUtcNow(DateTimeOffset.FromUnixTimeSeconds(second));
            log.Report(new InvalidDataException("hunter2", error));
            log.Report(error);
        }

        Assert.Equal(2, logs.Lines.Count);
        Assert.All(logs.Lines, line => Assert.Contains("System.IO.InvalidDataException", line.Text));
        Assert.All(logs.Lines, line => Assert.DoesNotContain("hunter2", line.Text));
        time.SetUtcNow(DateTimeOffset.FromUnixTimeSeconds(120));
        log.Report(error);
        Assert.Contains("Guid.Parse", logs.Lines.Last().Text);
    }

    private static async Task<int> CountHitsAsync(AuthNode node, FindQuery query, CallContext call, CancellationToken cancellation)
    {
        int hits = 0;
        await foreach (FindProgress progress in node.Get<IKeyBrowserService>().FindAsync(query, call).WithCancellation(cancellation))
        {
            hits += progress.Hits.Count;
        }

        return hits;
    }

    private static async Task PutAsync(AuthNode node, int keys, int valueBytes)
    {
        for (int i = 0; i < keys; i++)
        {
            PutRequest put = new() { Key = AuthNode.Bytes($"k{i}"), Value = AuthNode.Bytes(new string('x', valueBytes)) };
            await node.Keys.PutAsync(put, CallContext.None);
        }
    }
}
