using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>
/// Reads with <c>wait</c>, on a complete member with users. The client gives up long before 300 seconds, so a read with that time fails
/// its test unless something else ends the wait.
/// </summary>
public sealed class BlockingReadTests : IAsyncDisposable
{
    private readonly HttpClient _client = new() { Timeout = Patience.Long };
    private AuthNode _node = null!;
    private WebApplication _app = null!;
    private CallContext _root = null!;

    private IEnumerable<WatchSession> Sessions => _node.Get<WatchSessions>().All;

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _app.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_read_waits_for_each_change_of_its_key_and_for_no_other()
    {
        await StartAsync();
        Answer missing = await GetAsync("keys/a");
        Assert.Equal((404, 1), (missing.Status, missing.Revision));

        Task<Answer> read = await BeginAsync($"keys/a?wait=300&after={missing.Revision}");
        await PutAsync("a/b", "other");
        long created = await PutAsync("a", "1");
        Assert.Equal(new Answer(200, created, "1"), await read);

        read = await BeginAsync("keys/a?wait=300");
        long changed = await PutAsync("a", "2");
        Assert.Equal(new Answer(200, changed, "2"), await read);

        read = await BeginAsync($"keys/a?wait=300&after={changed}");
        long deleted = await DeleteAsync("a");
        Assert.Equal((404, deleted), ((await read).Status, (await read).Revision));
        Assert.Empty(Sessions);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("keys/a/?prefix")]
    [InlineData("keys/a/?prefix&delimiter=/")]
    [InlineData("keys?key=a/&prefix&limit=1&keysOnly")]
    public async Task A_list_waits_for_any_key_below_its_prefix(string list)
    {
        await StartAsync();
        await PutAsync("a/1", "1");

        Task<Answer> read = await BeginAsync($"{list}&wait=300&after={(await GetAsync(list)).Revision}");
        await PutAsync("b", "other");
        long revision = await PutAsync("a/2/deep", "1");

        Answer answer = await read;
        Assert.Equal(await GetAsync(list), answer);
        Assert.Equal((revision, revision), (answer.Revision, JsonElement.Parse(answer.Text).GetProperty("revision").GetInt64()));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("keys/changed?after=3", 200)]
    [InlineData("keys/deleted?after=3", 404)]
    [InlineData("keys/deleted?after=0", 404)]
    [InlineData("keys?after=4", 200)]
    [InlineData("keys/changed?after=6", 200)]
    [InlineData("keys/never?after=9223372036854775807", 404)]
    public async Task An_earlier_change_or_a_future_revision_is_answered_at_once(string read, int status)
    {
        await StartAsync();
        await PutAsync("changed", "1");
        await PutAsync("deleted", "1");
        await PutAsync("changed", "2");
        await DeleteAsync("deleted");

        Answer answer = await GetAsync($"{read}&wait=300");

        Assert.Equal((status, 5), (answer.Status, answer.Revision));
    }

    /// <summary>The key was written at revision 2, and revision 4 is compacted.</summary>
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("keys/a?after=1", false)]
    [InlineData("keys/a?after=2", true)]
    [InlineData("keys/a?after=3", false)]
    [InlineData("keys/a?after=4", true)]
    [InlineData("keys/a?prefix&after=2", false)]
    [InlineData("keys/a?prefix&after=3", false)]
    [InlineData("keys/a?prefix&after=4", true)]
    public async Task Before_the_compacted_revision_only_the_revision_of_a_single_key_waits(string target, bool waits)
    {
        await StartAsync();
        await PutAsync("a", "1");
        await PutAsync("other", "1");
        await CompactAsync(await PutAsync("other", "2"));

        Task<Answer> read = waits ? await BeginAsync($"{target}&wait=300") : GetAsync($"{target}&wait=300");
        long revision = waits ? await PutAsync("a", "2") : 4;

        Assert.Equal((200, revision), ((await read).Status, (await read).Revision));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false, 200)]
    [InlineData(true, 404)]
    public async Task A_change_or_a_deletion_before_a_compaction_is_not_waited_for(bool isDeleted, int status)
    {
        await StartAsync();
        long seen = await PutAsync("a", "1");
        await (isDeleted ? DeleteAsync("a") : PutAsync("a", "2"));
        await CompactAsync(await PutAsync("other", "1"));

        Assert.Equal(status, (await GetAsync($"keys/a?wait=300&after={seen}")).Status);
    }

    /// <summary>The key a has revision 3, and the store has revision 4.</summary>
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("keys/a?", "\"2\"", false)]
    [InlineData("keys/a?", "W/\"2\", \"9-gzip\"", false)]
    [InlineData("keys/a?", "\"3\"", true)]
    [InlineData("keys/a?", "\"2\", \"3\"", true)]
    [InlineData("keys/a?", "*", true)]
    [InlineData("keys/a?", "\"foreign\"", true)]
    [InlineData("keys/a?", "\"2\", \"foreign\"", true)]
    [InlineData("keys/a?after=3&", "\"2\"", true)]
    [InlineData("keys/a?after=4&", "\"2\"", true)]
    [InlineData("keys/a?prefix&", "\"2\"", true)]
    [InlineData("keys/missing?", "\"2\"", true)]
    public async Task Without_after_a_read_of_a_key_does_not_wait_if_its_tags_are_outdated(string target, string tags, bool waits)
    {
        await StartAsync();
        await PutAsync("a", "1");
        await PutAsync("a", "2");
        await PutAsync("other", "1");
        (string, string) header = ("If-None-Match", tags);

        Task<Answer> read = waits ? await BeginAsync($"{target}wait=300", header) : GetAsync($"{target}wait=300", header);
        long revision = waits ? await PutAsync(target.Split('/', '?')[1], "3") : 4;

        Assert.Equal(revision, (await read).Revision);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(0)]
    [InlineData(1)]
    public async Task After_its_time_a_read_answers_as_usual(int seconds)
    {
        await StartAsync();
        long written = await PutAsync("a", "1");
        long current = await PutAsync("other", "1");
        string query = $"?wait={seconds}&after={written}";

        Answer[] answers = await Task.WhenAll(
            GetAsync($"keys/a{query}"), GetAsync($"keys/a{query}", ("If-None-Match", $"\"{written}\"")), GetAsync($"keys/none{query}"));

        Assert.Equal([(200, current), (304, current), (404, current)], answers.Select(static answer => (answer.Status, answer.Revision)));
        Assert.Empty(Sessions);
    }

    /// <summary>A refusal changes nothing, so all cases share one node.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_wrong_parameter_is_refused_before_the_wait()
    {
        (string Read, string Cause)[] cases =
        [
            ("keys/a?wait=301", "'wait' must be an integer from 0 to 300"),
            ("keys/a?wait=30s", "'wait' must be an integer from 0 to 300: the number of seconds, without a unit."),
            ("watch/a?timeout=30s", "the number of seconds, without a unit."),
            ("keys/a?wait=300&after=1s", "'after' must be an integer from 0."),
            ("keys/a?wait", "'wait' must be an integer"),
            ("keys/a?wait=true", "'wait' must be an integer"),
            ("keys/a?wait=300&after=", "'after' must be an integer"),
            ("keys/a?wait=300&after=-1", "'after' must be an integer"),
            ("keys/a?after=1", "'after' needs 'wait'"),
            ("keys?after=1", "'after' needs 'wait'"),
            ("keys/a?wait=300&revision=1", "'wait' cannot be combined"),
            ("keys?wait=300&revision=1", "'wait' cannot be combined"),
            ("keys?wait=300&cursor=x", "'wait' cannot be combined"),
            ("keys?wait=300&limit=0", "'limit' must be"),
            ("keys/a?wait=300&index=1", "'index' is not known"),
        ];
        await StartAsync();

        foreach ((string read, string cause) in cases)
        {
            Answer answer = await GetAsync(read);

            Assert.Equal((read, 400, "bad_parameter"), (read, answer.Status, answer.Code));
            Assert.Contains(cause, answer.Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_waiting_read_needs_and_keeps_needing_the_permission_of_a_watch()
    {
        await StartAsync();
        (string, string) alice = ("Authorization", (await _node.LoginAsync("alice", "apw")).Token!);
        Assert.Equal(200, (await GetAsync("keys?delimiter=/", alice)).Status);
        Assert.Equal(403, (await GetAsync("keys?delimiter=/&wait=300", alice)).Status);
        Assert.Equal(403, (await GetAsync("keys/a?wait=300&after=99", alice)).Status);

        CreatedToken token = await _node.CreateTokenAsync("alice");
        Task<Answer> read = await BeginAsync("keys?key=/app/a&wait=300", ("Authorization", token.Secret));
        await _node.RevokeAsync(token);
        _node.Get<NamedTokens>().EndInvalid();
        Assert.Equal("bad_token", (await read).Code);

        read = await BeginAsync("keys?key=/app/a&wait=300", alice);
        await _node.Auth.UserRevokeRoleAsync(new() { Name = "alice", Role = "alice" }, _root);
        Assert.Equal("permission_denied", (await read).Code);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_waiting_read_is_no_watcher_and_ends_with_its_connection()
    {
        await StartAsync();
        Task<Answer> read = await BeginAsync("keys/a?wait=300");

        JsonElement watchers = JsonElement.Parse((await GetAsync("watchers/a")).Text).GetProperty("watchers");
        Assert.Equal(0, watchers.GetProperty("total").GetInt32());

        _client.CancelPendingRequests();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
        await Patience.UntilAsync(() => !Sessions.Any());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_refused_watch_is_an_error_so_that_a_loop_does_not_spin()
    {
        FakeWatchService watches = new();
        await StartAsync(services => services.AddSingleton<IWatchService>(watches));
        Task<Answer> read = GetAsync("keys/a?wait=300");
        FakeWatchSession session = await watches.OpenedAsync();

        await session.Feed.WriteAsync(new WatchResponse { Created = true, Canceled = true, CancelReason = "too many watchers" });

        Assert.Equal((429, "too_much"), ((await read).Status, (await read).Code));
    }

    [Fact]
    public async Task A_compaction_that_overtakes_the_watch_ends_the_wait()
    {
        FakeWatchService watches = new();
        await StartAsync(services => services.AddSingleton<IWatchService>(watches));
        Task<Answer> read = GetAsync("keys/a?wait=300");

        await (await watches.OpenedAsync()).Feed.WriteAsync(new WatchResponse { Canceled = true, CompactRevision = 9 });

        Assert.Equal("key_not_found", (await read).Code);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_stop_ends_a_waiting_read_and_lets_a_plain_one_finish()
    {
        TaskCompletionSource arrived = new(), resume = new();
        FakeKeyValueService keys = new();
        keys.OnRange = async (request, context) =>
        {
            if (request.Key.ToStringUtf8() == "plain")
            {
                arrived.SetResult();
                await resume.Task;
                context.Cancellation.ThrowIfCancellationRequested();
            }

            return await _node.Keys.RangeAsync(request, context);
        };
        await StartAsync(services => services.AddSingleton<IKeyValueService>(keys));
        await PutAsync("plain", "1");
        Task<Answer> waiting = await BeginAsync("keys/a?wait=300");
        Task<Answer> plain = GetAsync("keys/plain");
        await arrived.Task.Soon();

        Task stop = _app.StopAsync();

        Assert.Equal((503, "unavailable"), ((await waiting).Status, (await waiting).Code));
        resume.SetResult();
        Assert.Equal("1", (await plain).Text);
        await stop.Soon();
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false, "no leader")]
    [InlineData(true, "stalled")]
    public async Task A_member_that_gets_no_more_changes_ends_a_waiting_read(bool isStalled, string cause)
    {
        await StartAsync(flags: ["--election-timeout=1000"]);
        Task<Answer> read = await BeginAsync("keys/a?wait=300");
        LeaderlessStreams streams = _node.Get<LeaderlessStreams>();
        await streams.StartAsync(TestContext.Current.CancellationToken);

        _node.Runtime.Consensus.State.Leader.ObserveStall(isStalled);
        _node.Runtime.Consensus.State.Leader.Observe(isLeaderKnown: isStalled);

        Assert.Equal(503, (await read).Status);
        Assert.Contains(cause, (await read).Text, StringComparison.Ordinal);
        await streams.StopAsync(TestContext.Current.CancellationToken);
    }

    private async Task StartAsync(Action<IServiceCollection>? replace = null, string[]? flags = null)
    {
        _node = await TokenNode.StartAsync(flags: flags ?? []);
        _root = await _node.LoginAsync("root", "rpw");
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRestApiOf(_node);
        replace?.Invoke(builder.Services);
        _app = builder.Build();
        _app.UseUndecodedPaths();
        _app.RequireDeclaredStatuses();
        _app.UseRestApi();
        await _app.StartAsync();
        _client.BaseAddress = new Uri($"{_app.Urls.First()}/api/v1/");
        _client.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", _root.Token);
    }

    /// <summary>Returns once the read waits.</summary>
    private async Task<Task<Answer>> BeginAsync(string target, (string Name, string Value)? header = null)
    {
        Task<Answer> read = GetAsync(target, header);
        await Patience.UntilAsync(() => read.IsCompleted || Sessions.Any(static session => session.WatchCount == 1));
        Assert.False(read.IsCompleted, $"{target} has not waited");
        return read;
    }

    private async Task<Answer> GetAsync(string target, (string Name, string Value)? header = null)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, target);
        if (header is var (name, value))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using HttpResponseMessage response = await _client.SendAsync(request);
        Assert.Equal("no-store", response.Headers.CacheControl?.ToString());
        long revision = response.Headers.TryGetValues("Etcd-Revision", out IEnumerable<string>? values)
            ? JsonElement.Parse(values.Single()).GetInt64()
            : 0;
        return new Answer((int)response.StatusCode, revision, await response.Content.ReadAsStringAsync());
    }

    private async Task<long> PutAsync(string key, string value) =>
        (await _node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(key), Value = AuthNode.Bytes(value) }, _root)).Header.Revision;

    private async Task CompactAsync(long revision) =>
        await _node.Keys.CompactAsync(new CompactionRequest { Revision = revision, Physical = true }, _root);

    private async Task<long> DeleteAsync(string key) =>
        (await _node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes(key) }, _root)).Header.Revision;

    private sealed record Answer(int Status, long Revision, string Text)
    {
        public string? Code => Status < 400 ? null : JsonElement.Parse(Text).GetProperty("code").GetString();
    }
}
