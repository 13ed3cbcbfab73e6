using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services.Tracing;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Node.Tests.Services.Tracing;

public sealed class RequestTracerTests
{
    private static PutRequest Put => new() { Key = AuthNode.Bytes("/a"), Value = AuthNode.Bytes("1") };

    [Theory]
    [InlineData(10, "2 3")]
    [InlineData(1500, "2 3 1 2")]
    public async Task Only_a_slow_start_is_repeated_and_without_the_silent_member(int elapsedMs, string expected)
    {
        List<ulong> starts = [];
        MemberTrace[] members = [new(2, true, TraceCoverage.Full, []), new(3, true, TraceCoverage.Full, [])];
        await RequestTracer.StartAllAsync(members, StartAsync, () => TimeSpan.FromMilliseconds(elapsedMs), () => starts.Add(1));
        Assert.Equal(expected, string.Join(' ', starts));

        Task<MemberTrace> StartAsync(MemberTrace member)
        {
            starts.Add(member.Id);
            return Task.FromResult(member.Id == 3 ? member with { Coverage = TraceCoverage.Silent } : member);
        }
    }

    [Theory]
    [InlineData(TraceCoverage.Overdue, false)]
    [InlineData(TraceCoverage.Partial, true)]
    public void A_missed_answer_does_not_end_the_collection_but_a_cut_recording_does(TraceCoverage coverage, bool isComplete)
    {
        var trace = new RequestTrace(TracedRequest.LinearizableRead, 1, [new MemberTrace(2, true, coverage, [])]);
        Assert.Equal(isComplete, TraceProgress.IsComplete(trace));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_put_among_equal_ones_has_its_own_revision_and_leaves_no_recording()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        Task<RequestTrace> tracing = TraceAsync(node, Put, CallContext.None);
        for (int round = 0; round < 100 && !tracing.IsCompleted; round++)
        {
            await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => node.Keys.PutAsync(Put, CallContext.None).AsTask()));
        }

        RequestTrace trace = await tracing;
        IReadOnlyList<TraceEvent> events = Assert.Single(trace.Members).Events;
        Assert.Equal([Proposed, Appended, Synced, Committed, Applied], events.Select(item => item.Kind));
        Assert.Equal(trace.Revision, (long)events[^1].Number);
        Assert.NotNull(trace.NotifiedAt);
        Assert.Null(node.Get<ConsensusState>().Trace);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_put_that_the_state_machine_refuses_has_no_revision()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        RequestTrace trace = await TraceAsync(node, new PutRequest(Put) { Lease = 9 }, CallContext.None);
        Assert.Equal(EtcdErrors.LeaseNotFound, trace.Error);
        Assert.True(trace.Members[0].Events[^1] is { Kind: Applied, Number: 0 });
    }

    [Fact]
    public async Task A_put_that_is_called_off_after_the_start_writes_nothing()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        bool wasRecording = false;
        IAsyncEnumerable<RequestTrace> traces = node.Get<IRequestTracer>().TracePutAsync(Put, CallContext.None, () =>
        {
            wasRecording = node.Get<ConsensusState>().Trace is not null;
            return Task.FromResult(false);
        });
        Assert.Empty(await traces.ToListAsync(TestContext.Current.CancellationToken));
        Assert.True(wasRecording);
        Assert.Null(node.Get<ConsensusState>().Trace);
        Assert.Empty((await node.Keys.RangeAsync(new RangeRequest { Key = Put.Key }, CallContext.None)).Kvs);
    }

    [Fact]
    public async Task Only_root_traces()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await node.AddUserAsync("plain", "ppw");
        await node.GrantAsync("plain", (Permission.Types.Type.Readwrite, "/a", ""));
        await node.EnableAsync();
        CallContext plain = await node.LoginAsync("plain", "ppw");
        Assert.Equal(EtcdErrors.PermissionDenied, (await Assert.ThrowsAsync<EtcdException>(() => TraceAsync(node, Put, plain))).Error);
        RequestTrace trace = await TraceAsync(node, Put, await node.LoginAsync("root", "rpw"));
        Assert.True(trace.Members[0].Events[^1] is { Kind: Applied, Number: 2 });
    }

    [Fact]
    public async Task A_recording_ends_with_the_next_one_or_after_its_time()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        var time = new SteppedTime();
        ConsensusState state = TestParts.State();
        using var recorder = new TraceRecorder(state, node.Runtime.Headers, time);
        TraceRecording first = recorder.Start(1, 0);
        TraceRecording second = recorder.Start(2, 0);
        recorder.End(1);
        Assert.Equal((true, false), (first.IsCut, second.IsCut));
        time.Advance(TraceRecorder.MaxDuration);
        Assert.Null(state.Trace);
    }

    [Fact]
    public void A_full_recording_says_that_it_is_cut()
    {
        var recording = new TraceRecording(TestParts.State(), putBytes: 1);
        for (ulong index = 0; index <= TraceRecording.MaxEvents; index++)
        {
            Assert.False(recording.IsCut);
            recording.OnSynced(index);
        }

        Assert.Equal((true, TraceRecording.MaxEvents), (recording.IsCut, recording.Events.Length));
    }

    private static async Task<RequestTrace> TraceAsync(AuthNode node, PutRequest put, CallContext context) =>
        await node.Get<IRequestTracer>().TracePutAsync(put, context).LastAsync(TestContext.Current.CancellationToken);
}
