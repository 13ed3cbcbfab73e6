using WebEtcd.Node.Logs;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Observation;

public sealed class ClusterLogReaderTests : IAsyncDisposable
{
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly LogQuery All = new(NodeLogLevel.Debug, "", 1000);

    private readonly LogRing _own = new(run: 1);
    private readonly LogRing _other = new(run: 2);
    private readonly FakeLinks _links = new();
    private readonly ClusterLogReader _reader;
    private TimeSpan _ahead;

    public ClusterLogReaderTests()
    {
        _links.Add(2, isConnected: true, Start);
        _links.Answer = (_, method, request) =>
        {
            Assert.Equal(PeerMethod.ReadLog, method);
            return new LogServer(query =>
            {
                Assert.True(query.HasTime || query.Limit <= 1000);
                return ValueTask.FromResult(_other.Read(query, NodeLogLevel.Info));
            }).AnswerAsync(request, default).GetAwaiter().GetResult();
        };
        _reader = new ClusterLogReader(new RingLog(_own), _links, 1, () => [2], _ => _ahead, new SteppedTime());
    }

    public ValueTask DisposeAsync() => _links.DisposeAsync();

    [Fact]
    public async Task Lines_of_all_members_are_merged_by_the_clock_of_this_node()
    {
        _ahead = TimeSpan.FromHours(3);
        _own.Add(Line(0, "a"));
        _own.Add(Line(2, "c"));
        _other.Add(Line(1, "b", _ahead) with { Error = "IOException", Properties = [new("Segment", "2")] });
        ClusterLogPage page = await _reader.ReadAsync(new ClusterLogQuery(All), CallContext.None);
        Assert.Equal([("c", 1UL), ("b", 2UL), ("a", 1UL)], page.Lines.Select(line => (line.Message, line.MemberId)));
        Assert.Equal((Start.AddSeconds(1), "IOException", 2L), (page.Lines[1].At, page.Lines[1].Error, page.Lines[1].Run));
        Assert.Equal((3, 3L), (page.Matching, page.Written));
        page = await _reader.ReadAsync(new ClusterLogQuery(All with { Since = Start.AddSeconds(1), Until = Start.AddSeconds(1) }), CallContext.None);
        Assert.Equal("b", Assert.Single(page.Lines).Message);
        page = await _reader.ReadAsync(new ClusterLogQuery(All, MemberId: 2), CallContext.None);
        Assert.Equal("b", Assert.Single(page.Lines).Message);

        // The download asks for all lines since 1970, and only queries with a time may ask for so many.
        _ahead = TimeSpan.Zero;
        page = await _reader.ReadAsync(new ClusterLogQuery(All with { Limit = 100_000, Since = DateTimeOffset.UnixEpoch }), CallContext.None);
        Assert.Equal(3, page.Lines.Count);
    }

    [Fact]
    public async Task More_lines_than_fit_into_an_answer_come_in_parts()
    {
        for (int i = 0; i < 900; i++)
        {
            // Several lines have the same time.
            _other.Add(Line(i / 10, $"{i}{new string('x', 2000)}"));
        }

        int calls = 0;
        Func<ulong, PeerMethod, ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> answer = _links.Answer;
        _links.Answer = (member, method, request) =>
        {
            calls++;
            return answer(member, method, request);
        };
        ClusterLogPage page = await _reader.ReadAsync(new ClusterLogQuery(All), CallContext.None);
        Assert.Equal(Enumerable.Range(0, 900).Reverse(), page.Lines.Select(line => int.Parse(line.Message.TrimEnd('x'), System.Globalization.CultureInfo.InvariantCulture)));
        Assert.Equal((900, 2), (page.Matching, calls));
    }

    [Fact]
    public async Task Members_that_do_not_answer_are_named()
    {
        _own.Add(Line(0, "a"));
        _links.Answer = (_, _, _) => throw new EtcdException(StatusCode.Unimplemented, "etcdserver: this member does not answer 9");
        ClusterLogPage page = await _reader.ReadAsync(new ClusterLogQuery(All), CallContext.None);
        Assert.Equal("a", Assert.Single(page.Lines).Message);
        Assert.Equal([MemberLogState.Read, MemberLogState.Unreachable], page.Members.Select(member => member.State));
        _links.Answer = (_, _, _) => throw new EtcdException(StatusCode.Unavailable, "no route");
        page = await _reader.ReadAsync(new ClusterLogQuery(All with { Contains = "a" }), CallContext.None);
        Assert.Equal([MemberLogState.Read, MemberLogState.Unreachable], page.Members.Select(member => member.State));
    }

    private static LogLine Line(int second, string message, TimeSpan ahead = default) => new(0, Start.AddSeconds(second) + ahead, NodeLogLevel.Info, "Test", message, null, []);

    private sealed class RingLog(LogRing ring) : INodeLogService
    {
        public ValueTask<LogPage> ReadAsync(LogQuery query, CallContext context) => ValueTask.FromResult(ring.Read(query, NodeLogLevel.Info));

        public ValueTask<NodeLogLevel> LevelAsync(CallContext context) => ValueTask.FromResult(NodeLogLevel.Info);

        public ValueTask<NodeLogLevel> SetLevelAsync(NodeLogLevel level, CallContext context) => throw new NotSupportedException();
    }
}
