using Google.Protobuf;
using WebEtcd.Node.Logs;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>
/// Reads the logs of all members and merges them by time. Pages that follow new lines ask every second: equal requests within this time share one call to each
/// member.
/// </summary>
/// <param name="log">The log of this node, which also checks the caller.</param>
/// <param name="others">Returns the IDs of the other members.</param>
/// <param name="clockAheadOf">Returns how far the clock of a member is ahead.</param>
internal sealed class ClusterLogReader(
    INodeLogService log, IPeerTransport transport, ulong self, Func<IReadOnlyList<ulong>> others, Func<ulong, TimeSpan> clockAheadOf, TimeProvider time) : IClusterLogService
{
    private static readonly TimeSpan SharedReadAge = TimeSpan.FromMilliseconds(900);

    // New lines of the other members must not wait for a member that hangs.
    private static readonly TimeSpan LiveTimeout = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan HistoryTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<(ulong Member, LogQuery Query), (long StartedAt, Task<PeerLog> Read)> _sharedReads = [];

    public async ValueTask<ClusterLogPage> ReadAsync(ClusterLogQuery query, CallContext context)
    {
        bool isSelfSelected = query.MemberId == 0 || query.MemberId == self;

        // Both methods refuse callers without the root role, before another member is asked.
        LogPage? ownPage = isSelfSelected ? await log.ReadAsync(query.Lines, context) : null;
        NodeLogLevel least = ownPage?.Least ?? await log.LevelAsync(context);
        IEnumerable<ulong> selectedPeers = others().Where(member => query.MemberId == 0 || member == query.MemberId);
        PeerLog[] logs = await Task.WhenAll(selectedPeers.Select(member => ReadSharedAsync(member, query.Lines))).WaitAsync(context.Cancellation);
        if (ownPage is not null)
        {
            logs = [Of(self, ownPage), .. logs];
        }

        // Lines of one member stay in their order if their times are equal.
        LogLine[] lines = [.. logs.SelectMany(member => member.Lines).OrderByDescending(line => line.At).Take(query.Lines.Limit)];
        return new ClusterLogPage(lines, [.. logs.Select(member => member.Summary)], least);
    }

    private static PeerLog Of(ulong member, LogPage page) =>
        new([.. page.Lines.Select(line => line with { MemberId = member })], new MemberLog(member, MemberLogState.Read, page.Matching, page.Kept, page.Written));

    private static PeerLog Unread(ulong member, MemberLogState state) => new([], new MemberLog(member, state));

    /// <param name="ahead">How far the clock of the member is ahead.</param>
    private static LogPart ReadPart(ReadOnlySpan<byte> response, ulong member, TimeSpan ahead)
    {
        ReadLogAnswer answer = ReadLogAnswer.Parser.ParseFrom(response);
        IEnumerable<LogLine> lines = answer.Lines.Select(row => LogLineFormat.Read(row.Span));
        return new LogPart(
            [.. lines.Select(line => line with { At = line.At - ahead, MemberId = member })],
            new MemberLog(member, MemberLogState.Read, answer.Matching, answer.Kept, answer.Written),
            answer.IsCut);
    }

    private Task<PeerLog> ReadSharedAsync(ulong member, LogQuery query)
    {
        if (query.HasTime)
        {
            return ReadPeerAsync(member, query);
        }

        lock (_sharedReads)
        {
            long now = time.GetTimestamp();
            if (_sharedReads.TryGetValue((member, query), out (long StartedAt, Task<PeerLog> Read) shared) && time.GetElapsedTime(shared.StartedAt, now) < SharedReadAge)
            {
                return shared.Read;
            }

            foreach ((ulong Member, LogQuery Query) expired in _sharedReads.Where(read => time.GetElapsedTime(read.Value.StartedAt, now) >= SharedReadAge).Select(read => read.Key).ToList())
            {
                _sharedReads.Remove(expired);
            }

            Task<PeerLog> read = ReadPeerAsync(member, query);
            _sharedReads[(member, query)] = (now, read);
            return read;
        }
    }

    private async Task<PeerLog> ReadPeerAsync(ulong member, LogQuery query)
    {
        if (!transport.IsConnected(member))
        {
            return Unread(member, MemberLogState.Unreachable);
        }

        try
        {
            return await ReadPartsAsync(member, query);
        }
        catch (ArgumentOutOfRangeException)
        {
            // A time of the query is outside the calendar on the clock of that member.
            return Unread(member, MemberLogState.Unreachable);
        }
    }

    /// <summary>Repeats the request until it has all lines, because the size of an answer is limited. All share one timeout.</summary>
    private async Task<PeerLog> ReadPartsAsync(ulong member, LogQuery query)
    {
        long startedAt = time.GetTimestamp();
        TimeSpan timeout = query.HasTime ? HistoryTimeout : LiveTimeout;
        TimeSpan ahead = clockAheadOf(member);
        List<LogLine> lines = [];
        HashSet<(long Run, long Sequence)> knownLines = [];
        MemberLog? summary = null;
        LogQuery rest = query with { Since = query.Since + ahead, Until = query.Until + ahead };
        while (timeout - time.GetElapsedTime(startedAt) is { Ticks: > 0 } remaining)
        {
            byte[] request = LogServer.RequestOf(rest).ToByteArray();
            PeerAnswer<LogPart> answer = await transport.AskAsync(
                member, PeerMethod.ReadLog, request, bytes => ReadPart(bytes, member, ahead), remaining, time, CancellationToken.None);
            if (answer.Value is not { } part)
            {
                return Unread(member, MemberLogState.Unreachable);
            }

            summary ??= part.Summary;
            int countBefore = lines.Count;

            // The first lines of a further part may be the last ones of the part before.
            lines.AddRange(part.Lines.Where(line => knownLines.Add((line.Run, line.Sequence))));
            if (!part.IsCut || lines.Count == countBefore || lines.Count >= query.Limit)
            {
                return new PeerLog(lines, summary);
            }

            rest = rest with { Until = lines[^1].At + ahead };
        }

        return Unread(member, MemberLogState.Unreachable);
    }

    private sealed record PeerLog(IReadOnlyList<LogLine> Lines, MemberLog Summary);

    private sealed record LogPart(IReadOnlyList<LogLine> Lines, MemberLog Summary, bool IsCut);
}
