using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using WebEtcd.Testing;
using static WebEtcd.Cli.Tests.ScriptedMember;

namespace WebEtcd.Cli.Tests;

/// <summary>The loop over the endpoints, as <c>webetcd changes</c> uses it.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class EndpointLoopTests : IAsyncLifetime
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(200);
    private static readonly RequestDelegate List = Json($"{{'revision':5,'changes':[{Change(5, "old")}]}}");

    private readonly PrintedText _output = new();
    private readonly PrintedText _errors = new();
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Holds a port at which no process listens.</summary>
    private readonly Socket _closed = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    private readonly OutageClock _clock = new();

    private ScriptedMember _first = null!;
    private ScriptedMember _second = null!;
    private WaitLimits _limits = Patient;

    private string Both => $"{_first.Url},{_second.Url}";

    private string Dead => $"http://{_closed.LocalEndPoint}";

    private string[] Keys => [.. _output.Lines.Select(line => line.Split("update  ")[1].Split(' ')[0])];

    public async ValueTask InitializeAsync()
    {
        _closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _first = (await StartAsync()).On("changes", List);
        _second = (await StartAsync()).On("changes", List);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _first.DisposeAsync();
        await _second.DisposeAsync();
        _closed.Dispose();
        _stop.Dispose();
        await _output.DisposeAsync();
        await _errors.DisposeAsync();
    }

    [Theory]
    [InlineData("cluster", 503)]
    [InlineData("cluster", 404)]
    [InlineData("cluster", 200)]
    [InlineData("changes", 429)]
    [InlineData("changes", 499)]
    [InlineData("changes", 500)]
    [InlineData("changes", 502)]
    [InlineData("changes", 504)]
    [InlineData("changes", 0)]
    public async Task A_member_that_fails_is_left_with_one_line(string route, int status)
    {
        _first.On(route, status == 0 ? Cut : Problem(status, "fault"));

        Assert.Equal(0, await RunAsync($"{Dead},{Both}"));

        Assert.Equal(["old"], Keys);
        Assert.Equal((1, 1, 2), (Complaints(Dead), Complaints(_first.Url), _errors.Lines.Length));
        Assert.Equal((false, status == 0), (_errors.Lines[0].Contains("was lost", StringComparison.Ordinal), _errors.Has("was lost")));
        Assert.Equal("true", _second.Seen("changes")[0].Headers["Grpc-Metadata-Hasleader"]);
    }

    [Theory]
    [InlineData("cluster", 403)]
    [InlineData("changes", 404)]
    [InlineData("changes", 501)]
    [InlineData("changes", 507)]
    public async Task A_refusal_is_not_repeated_at_another_member(string route, int status)
    {
        _first.On(route, Problem(status, "refused"));

        Assert.Equal(1, await RunAsync(Both));

        Assert.Equal(["webetcd changes: Detail of refused."], _errors.Lines);
        Assert.Empty(_second.Seen("cluster"));
    }

    [Fact]
    public async Task A_missing_login_names_the_flag_that_signs_in()
    {
        _first.On("cluster", Problem(401, "no_token"));

        Assert.Equal(1, await RunAsync(Both));

        Assert.Equal(["webetcd changes: authentication is on: add --login NAME"], _errors.Lines);
    }

    [Fact]
    public async Task An_expired_login_is_renewed_but_a_refused_token_is_final()
    {
        _first.On("authenticate", Json("{'token':'one'}"), Json("{'token':'two'}"))
            .On("changes", Problem(401, "bad_token"), List, Problem(401, "bad_token"));

        Assert.Equal(0, await RunAsync(_first.Url, "--login=ann:p"));
        Assert.Equal(1, await RunAsync(_first.Url, "TOKEN=named"));

        Assert.Equal(["Bearer one", "Bearer two", "Bearer named"], _first.Seen("changes").Select(seen => seen.Headers["Authorization"]));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_frozen_member_is_left(bool isFrozenAtStart)
    {
        _limits = Patient with { Probe = Short, ProbeInterval = Short };
        _first.On("changes", Hang).On("cluster", isFrozenAtStart ? [Hang] : [Json("{'clusterId':'c1'}"), Hang]);

        Assert.Equal(0, await RunAsync(Both));

        Assert.Equal(["old"], Keys);
        Assert.Single(_errors.Lines, $"webetcd changes: Cannot use {_first.Url}: it did not answer in time.");
    }

    [Fact]
    public async Task A_member_that_loses_its_leader_during_a_request_is_left()
    {
        _limits = Patient with { ProbeInterval = Short };
        _first.On("changes", Hang).On("cluster", Json("{'clusterId':'c1'}"), Problem(503, "no_leader"));

        Assert.Equal(0, await RunAsync(Both));

        Assert.Equal([$"webetcd changes: Cannot use {_first.Url}: Detail of no_leader."], _errors.Lines);
    }

    [Fact]
    public async Task A_slow_request_is_awaited_while_its_member_answers_probes_even_with_refusals()
    {
        _limits = Patient with { ProbeInterval = TimeSpan.FromMilliseconds(5) };
        _first.On("cluster", Json("{'clusterId':'c1'}"), Problem(429, "too_much"), Problem(500, "internal"), Json("{}")).On("changes", async http =>
        {
            await Patience.UntilAsync(() => _first.Seen("cluster").Length > 4);
            await List(http);
        });

        Assert.Equal(0, await RunAsync(Both));

        Assert.Empty(_errors.Lines);
    }

    [Fact]
    public async Task A_request_whose_own_connection_is_lost_is_repeated()
    {
        _limits = Patient with { Answer = Short };
        _first.On("changes", Hang, List);

        Assert.Equal(0, await RunAsync(_first.Url));
    }

    [Fact]
    public async Task A_timeout_does_not_hide_a_later_cause()
    {
        _limits = Patient with { Probe = Short };
        _first.On("cluster", Hang, Json("<html>", 404));

        Assert.Equal(1, await RunAsync(_first.Url));

        Assert.True(_errors.Has("the member answers 404"));
    }

    [Fact]
    public async Task Closed_ports_at_the_start_end_the_command_without_a_wait()
    {
        Assert.Equal(1, await RunAsync(Dead));

        Assert.Equal(1, Complaints(Dead));
        Assert.Equal("webetcd changes: No member could serve the request.", _errors.Lines[^1]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_election_or_a_pause_at_the_start_is_awaited(bool isFrozen)
    {
        _limits = Patient with { Probe = isFrozen ? Short : Patient.Probe };
        RequestDelegate fault = isFrozen ? Hang : Problem(503, "no_leader");
        _first.On("cluster", fault, fault, Json("{'clusterId':'c1'}"));

        Assert.Equal(0, await RunAsync(_first.Url));

        Assert.Equal(1, Complaints(_first.Url));
    }

    [Theory]
    [InlineData("cluster")]
    [InlineData("changes")]
    public async Task An_outage_ends_the_command(string route)
    {
        _first.On(route, Problem(503, "no_leader"), Problem(503, "no_leader"), AfterOutage(Problem(503, "no_leader")), List);

        Assert.Equal(1, await RunAsync(_first.Url));

        Assert.Equal((3, 2), (_first.Seen(route).Length, _errors.Lines.Length));
    }

    [Fact]
    public async Task A_member_that_fails_late_in_a_long_request_does_not_end_the_command()
    {
        _first.On("changes", AfterOutage(Cut));

        Assert.Equal(0, await RunAsync(Both));
    }

    [Fact]
    public async Task A_stream_has_no_limit_for_its_answer()
    {
        _limits = Patient with { Answer = Short, ProbeInterval = Short };
        int probes = int.MaxValue;
        _first.On("follow", http =>
        {
            probes = _first.Seen("cluster").Length + 3;
            return Hang(http);
        });

        await FollowAsync(_first.Url, () => _first.Seen("cluster").Length >= probes || _first.Seen("follow").Length > 1);

        Assert.Single(_first.Seen("follow"));
    }

    [Fact]
    public void The_default_limits_end_a_command_within_30_seconds()
    {
        WaitLimits limits = new();

        Assert.True(limits.ProbeInterval + limits.Probe + limits.Pause + limits.Outage < TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task Frozen_members_leave_time_for_the_last_one()
    {
        _limits = Patient with { Outage = 3 * Short };
        _first.On("cluster", Hang);

        Assert.Equal(0, await RunAsync(Both));
    }

    [Fact]
    public async Task A_member_of_another_cluster_is_refused()
    {
        await using ScriptedMember other = (await StartAsync("c2")).On("changes", List);
        _first.On("changes", Cut);

        Assert.Equal(0, await RunAsync($"{_first.Url},{other.Url},{_second.Url}"));

        Assert.Empty(other.Seen("changes"));
        Assert.Contains($"webetcd changes: Cannot use {other.Url}: it is a member of cluster c2, and this command began in cluster c1.", _errors.Lines);
    }

    [Fact]
    public async Task A_stream_ends_if_its_cluster_is_replaced()
    {
        _first.On("follow", Cut).On("cluster", Json("{'clusterId':'c1'}"), Json("{'clusterId':'c2'}"));

        Assert.Equal(1, await RunAsync(_first.Url, "-f"));

        Assert.True(_errors.Has("member of cluster c2"));
    }

    [Theory]
    [InlineData("id: 7\n")]
    [InlineData("id: 7\ndata: {'revision':7,'kind':'update','key':'b'}\n")]
    [InlineData("event: problem\ndata: {'status':503,'detail':'no leader'}\n\n")]
    public async Task A_stream_continues_behind_its_last_whole_event(string end)
    {
        _first.On("follow", Stream($"id: 5\n\n:\n\nid: 7.1\ndata: {Change(7, "a")}\n\n{end}"), Cut);
        _second.On("follow", Stream($"id: 7\ndata: {Change(7, "b")}\n\n", Hang));

        await FollowAsync(Both, () => _second.Seen("follow").Length > 0 && _output.Has("  b  "));

        Assert.Equal(["old", "a", "b"], Keys);
        Assert.Equal("6", _first.Seen("follow")[0].Query["from"]);
        Assert.Equal("7.1", _second.Seen("follow")[0].Headers["Last-Event-ID"]);
        Assert.Equal(1, Complaints(_first.Url));
    }

    [Theory]
    [InlineData("")]
    [InlineData("id: 5\n\n")]
    public async Task A_silent_stream_is_left(string start)
    {
        _limits = Patient with { Silence = Short };
        _first.On("follow", start.Length == 0 ? Hang : Stream(start, Hang));
        _second.On("follow", Hang);

        await FollowAsync(Both, () => _second.Seen("follow").Length > 0);
    }

    [Fact]
    public async Task A_stream_outlasts_every_limit_and_says_when_it_continues()
    {
        TaskCompletionSource repaired = new();
        _limits = Patient with { Pause = TimeSpan.FromMilliseconds(20) };
        RequestDelegate cluster = Json("{'clusterId':'c1'}");
        _first.On("cluster", http => _first.Seen("follow").Length == 0 || repaired.Task.IsCompleted ? cluster(http) : Cut(http))
            .On("follow", Problem(503, "stopping"), Problem(503, "starting"), Stream($"id: 6\ndata: {Change(6, "a")}\n\n"), Problem(503, "again"));
        Task following = FollowAsync(_first.Url, () => _errors.Has("again"));
        await Patience.UntilAsync(() => _errors.Has("No member can be reached"));

        _clock.Pass(2 * _limits.Outage);
        int probes = _first.Seen("cluster").Length;
        await Patience.UntilAsync(() => _first.Seen("cluster").Length > probes + 10 || following.IsCompleted);
        repaired.SetResult();
        await following;

        Assert.Equal(["old", "a"], Keys);
        Assert.Single(_errors.Lines, line => line.Contains("No member can be reached", StringComparison.Ordinal));
        Assert.Single(_errors.Lines, $"webetcd changes: Continuing at {_first.Url}.");
    }

    [Fact]
    public async Task A_compaction_ends_a_stream()
    {
        _first.On("follow", Stream("event: problem\ndata: {'status':410,'detail':'compacted'}\n\n"));

        Assert.Equal(1, await RunAsync(Both, "-f"));

        Assert.Equal(["webetcd changes: compacted"], _errors.Lines);
    }

    [Fact]
    public async Task Values_are_shown_for_past_and_new_changes()
    {
        _first.On(
                "changes",
                Json($"{{'revision':5,'changes':[{Change(5, "old", ",'diff':['-1','+\\t2\\u001b']")}]}}"),
                Json($"{{'revision':9,'changes':[{Change(6, "b", ",'diff':['+b']")}],'next':'6.1'}}"),
                Json($"{{'revision':9,'changes':[{Change(6, "a", ",'diff':['+a']")}]}}"),
                Json("{'revision':9,'changes':[]}"))
            .On("follow", Stream($"id: 6.1\ndata: {Change(6, "a")}\n\nid: 6\ndata: {Change(6, "b")}\n\nid: 7\ndata: {Change(7, "c")}\n\n", Hang));

        await FollowAsync(_first.Url, () => _output.Has("not shown)\n"), "--diff", "--since=1h");

        Assert.Equal(["  -1", "  +\t2\\u001b", "  +a", "  +b", "  (the values are not shown)"], _output.Lines.Where(line => line[0] == ' '));
        Assert.Equal(
            ["  True", "6 6 False", "6 6 False", "7 7 False"],
            _first.Seen("changes").Select(seen => seen.Query).Where(query => query.ContainsKey("diff"))
                .Select(query => $"{query.GetValueOrDefault("from")} {query.GetValueOrDefault("to")} {query.ContainsKey("since")}"));
        Assert.DoesNotContain("diff", _first.Seen("follow")[0].Query.Keys);
    }

    private static string Change(int revision, string key, string more = "") => $"{{'revision':{revision},'kind':'update','key':'{key}'{more}}}";

    private RequestDelegate AfterOutage(RequestDelegate answer) => http =>
    {
        _clock.Pass(2 * _limits.Outage);
        return answer(http);
    };

    private int Complaints(string url) => _errors.Lines.Count(line => line.Contains($"Cannot use {url}:", StringComparison.Ordinal));

    /// <param name="words">Flags, and variables as NAME=VALUE.</param>
    private Task<int> RunAsync(string endpoints, params string[] words)
    {
        Terminal terminal = new(_output, _errors)
        {
            Limits = _limits with { Clock = _clock },
            Variables = ConnectionVariablesTests.VariablesOf(string.Join(' ', words.Where(word => word[0] != '-'))),
        };
        return ChangesCommand.RunAsync(["--endpoints", endpoints, .. words.Where(word => word[0] == '-')], terminal, _stop.Token).Soon();
    }

    private async Task FollowAsync(string endpoints, Func<bool> isDone, params string[] flags)
    {
        Task<int> following = RunAsync(endpoints, ["-f", .. flags]);
        await Patience.UntilAsync(() => isDone() || following.IsCompleted);
        await _stop.CancelAsync();
        Assert.True(await following == 0, _errors.ToString());
    }

    /// <summary>Stands still until a test moves it.</summary>
    private sealed class OutageClock : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Interlocked.Read(ref _ticks);

        public void Pass(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
    }
}
