using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Services.Browsing;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>A compaction runs after a stream of changes has taken an event, and before it looks up the event's origin.</summary>
public sealed class ChangeStreamTests : IAsyncLifetime
{
    private const string Problem = "event: problem";

    /// <summary>A compaction deletes only full blocks of origins.</summary>
    private const int MoreThanOneBlock = 4200;

    private static readonly CallContext Deployer = new() { Origin = new CallOrigin(ChangeSource.Rest, "10.0.0.7", "deployer") };

    private ListeningNode _node = null!;
    private HttpClient _client = null!;

    private HeldChanges Changes => (HeldChanges)_node.Get<IChangeLogService>();

    public async ValueTask InitializeAsync()
    {
        _node = await ListeningNode.StartAsync(static services => services.AddSingleton<IChangeLogService>(
            static provider => new HeldChanges(ActivatorUtilities.CreateInstance<ChangeLogService>(provider))));
        _client = new HttpClient { BaseAddress = new Uri($"http://{_node.Plain}/api/v1/"), Timeout = Patience.Long };
    }

    public ValueTask DisposeAsync()
    {
        Changes.Resume.TrySetResult();
        _client.Dispose();
        return _node.DisposeAsync();
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_filtered_stream_ends_before_a_change_whose_origin_was_deleted()
    {
        using StreamReader lines = await FollowAsync("client=deployer");
        long held = await PutAsync("a");
        await Changes.Reached.Task.Soon();
        await Parallel.ForAsync(0, MoreThanOneBlock, new ParallelOptions { MaxDegreeOfParallelism = 200 }, async (_, _) => await PutAsync("b"));
        await CompactAsync(await PutAsync("a"));

        Changes.Resume.SetResult();

        string rest = await lines.ReadToEndAsync().Soon();
        Assert.Contains($"{Problem}\ndata: {{\"title\":\"Gone\",\"status\":410,\"code\":\"compacted\"", rest, StringComparison.Ordinal);
        Assert.Equal($"id: {held - 1}", rest.Split('\n').Last(static line => line.StartsWith("id:", StringComparison.Ordinal)));
    }

    /// <param name="distance">The compacted revision minus that of the event.</param>
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("user=ann", false, 0, "problem")]
    [InlineData("address=10.", false, 1, "problem")]
    [InlineData("way=rest", false, 1, "problem")]
    [InlineData("note=", false, 1, "problem")]
    [InlineData("client=deployer&kind=create&contains=a", false, 1, "problem")]
    [InlineData("client=deployer", false, -1, "skipped")]
    [InlineData("client=deployer&kind=delete", false, 1, "skipped")]
    [InlineData("client=deployer&contains=z", false, 1, "skipped")]
    [InlineData("client=other", true, 1, "skipped")]
    [InlineData("client=deployer", true, 1, "sent")]
    [InlineData("kind=create", false, 1, "sent")]
    public async Task Only_an_origin_that_is_needed_and_compacted_ends_a_stream(string filter, bool hasOrigin, int distance, string outcome)
    {
        Changes.HasOrigins = hasOrigin;
        await PutAsync("b");
        using StreamReader lines = await FollowAsync(filter);
        long held = await PutAsync("a");
        await Changes.Reached.Task.Soon();
        await PutAsync("b");
        await CompactAsync(held + distance);

        Changes.Resume.SetResult();

        string? line;
        do
        {
            line = await lines.ReadLineAsync().Soon();
        }
        while (line is not (null or Problem) && line != $"id: {held}");

        Assert.NotNull(line);
        Assert.Equal(outcome, line == Problem ? "problem" : await lines.ReadLineAsync().Soon() == "" ? "skipped" : "sent");
    }

    private async Task<StreamReader> FollowAsync(string filter) => new(await _client.GetStreamAsync($"changes/a?follow&{filter}"));

    private async Task<long> PutAsync(string key) =>
        (await _node.Get<IKeyValueService>().PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(key) }, Deployer)).Header.Revision;

    private async Task CompactAsync(long revision) =>
        await _node.Get<IKeyValueService>().CompactAsync(new CompactionRequest { Revision = revision, Physical = true }, CallContext.None);

    /// <summary>Holds each lookup of an origin until the test resumes it.</summary>
    private sealed class HeldChanges(IChangeLogService inner) : IChangeLogService
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Resume { get; } = new();

        public bool HasOrigins { get; set; } = true;

        public long CompactRevision => inner.CompactRevision;

        public ChangeOrigin? OriginOf(long revision)
        {
            Reached.TrySetResult();
            Assert.True(Resume.Task.Wait(Patience.Long));
            return HasOrigins ? inner.OriginOf(revision) : null;
        }

        public ValueTask<ChangeListPage> ListAsync(ChangesQuery query, CallContext context) => inner.ListAsync(query, context);

        public ValueTask<RevisionAtTime> RevisionAtAsync(DateTimeOffset time, CallContext context) => inner.RevisionAtAsync(time, context);
    }
}
