using Google.Protobuf;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Watch;
using WebEtcd.Storage;

namespace WebEtcd.Node.Services.Watches;

/// <summary>
/// Finds the watchers of some keys on this member. It derives everything from the state that delivery needs anyway, so writes and
/// events do no work for it. It checks no rights.
/// </summary>
internal sealed class WatcherCensus(
    WatchSessions sessions,
    EtcdStateMachine stateMachine,
    ConsensusState consensus,
    Authorizer authorizer,
    NodeIdentity identity,
    TimeProvider time)
{
    /// <summary>Most calls that run or wait for their turn.</summary>
    private const int MaxCalls = 256;

    /// <summary>Most streams that are looked at again. The watchers of further busy streams count as pending.</summary>
    private const int MaxBusyStreams = 1000;

    /// <summary>A client does not read if its connection accepts nothing during all these looks.</summary>
    private const int MaxLooks = 10;

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Runs one scan at a time on the thread pool, so that many callers together use at most one core.</summary>
    private readonly TaskScheduler _scans = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
    private int _callCount;

    /// <exception cref="EtcdException">The revision is compacted, too many calls wait, or this member has diverged.</exception>
    public async Task<MemberWatchers> TakeAsync(KeyWatchersQuery query, CancellationToken cancellation)
    {
        // The revisions of a member with another history are other changes.
        consensus.RequireServing(CallContext.None);
        try
        {
            if (Interlocked.Increment(ref _callCount) > MaxCalls)
            {
                throw new EtcdException(EtcdErrors.TooManyRequests);
            }

            var tally = new WatcherTally();
            List<StreamWatchers> busy = await Task.Factory.StartNew(
                () => Scan(query, tally, cancellation), cancellation, TaskCreationOptions.RunContinuationsAsynchronously, _scans);
            for (int look = 0; look < MaxLooks && !busy.TrueForAll(static stream => stream.Probe.IsSent); look++)
            {
                await Task.Delay(LookInterval, time, cancellation);
                busy.ForEach(stream => stream.Probe.Add(stream.Session.LookAtQueue(query.Revision)));
            }

            foreach (StreamWatchers stream in busy)
            {
                Add(tally, stream.Probe.IsReading ? stream : stream with { Counts = DeliveryRules.NotReading(stream.Counts) });
            }

            return new MemberWatchers(tally.Counts, [.. tally.Programs().Select(WithNames)]);
        }
        finally
        {
            Interlocked.Decrement(ref _callCount);
        }
    }

    private static string Shortened(string text) => text.Length > CallOrigin.MaxClientLength ? text[..CallOrigin.MaxClientLength] : text;

    /// <summary>Behind a trusted proxy, only the origin has the client's address.</summary>
    private static string AddressOf(CallContext caller) =>
        caller.Origin is { Address.Length: > 0 } origin && origin.Address != ClientAddress.WithoutPort(caller.Peer)
            ? origin.Address
            : caller.Peer;

    /// <summary>Adds the streams to the tally, except the returned ones, whose reader is writing to its connection.</summary>
    private List<StreamWatchers> Scan(KeyWatchersQuery query, WatcherTally tally, CancellationToken cancellation)
    {
        long revision = query.Revision;
        var keys = new WatchedKeys(query.Ranges.Select(static range => (Wrap(range.Key), Wrap(range.RangeEnd))));
        long firstRevision = query.FromRevision > 0 ? query.FromRevision : revision;
        ChangedKeys? changes = revision == 0 ? null : ChangedKeys.Read(stateMachine.Kv, keys, firstRevision, revision);
        List<StreamWatchers> busy = [];
        foreach (WatchSession session in sessions.All.Where(static session => session.Caller is { IsFromPage: false, IsInternal: false }))
        {
            cancellation.ThrowIfCancellationRequested();
            var found = new WatcherCounts();
            foreach (WatcherInfo watcher in session.Watches(keys))
            {
                DeliveryRules.Count(found, watcher, revision, changes?.Concern(watcher));
            }

            if (found.Total == 0)
            {
                continue;
            }

            WatcherCounts counts = session.HasBacklogUpTo(revision) ? DeliveryRules.Held(found) : found;
            var stream = new StreamWatchers(session, counts, new SendProbe(session.LookAtQueue(revision)));
            if (!stream.Probe.IsReading && busy.Count < MaxBusyStreams)
            {
                busy.Add(stream);
            }
            else
            {
                Add(tally, stream);
            }
        }

        return busy;

        static ByteString Wrap(byte[] bytes) => UnsafeByteOperations.UnsafeWrap(bytes);
    }

    private void Add(WatcherTally tally, StreamWatchers stream)
    {
        // A write to a closed connection also ends, so it proves nothing.
        CallContext caller = stream.Session.Caller;
        bool isSent = stream.Probe.IsSent && !caller.Cancellation.IsCancellationRequested;
        WatcherCounts counts = isSent ? stream.Counts : DeliveryRules.Held(stream.Counts);
        var client = new WatchingClient(identity.MemberId, MemberName: "", stream.Session.StreamId, AddressOf(caller), User: "", counts);
        tally.Add(Shortened(caller.Origin?.Client ?? ""), client);
    }

    /// <summary>Reading a token can take long, so only the listed clients get their user.</summary>
    private WatchingProgram WithNames(WatchingProgram program)
    {
        string member = stateMachine.Membership.NameOrId(identity.MemberId);
        return program with { Clients = [.. program.Clients.Select(Named)] };

        WatchingClient Named(WatchingClient client) => client with { MemberName = member, User = UserOf(client.StreamId) };
    }

    private string UserOf(long streamId) => sessions.Find(streamId) is { } session ? Shortened(authorizer.NameOf(session.Caller)) : "";

    private sealed record StreamWatchers(WatchSession Session, WatcherCounts Counts, SendProbe Probe);
}
