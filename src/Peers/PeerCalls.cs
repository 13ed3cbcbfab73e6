using WebEtcd.Shared.Errors;

namespace WebEtcd.Peers;

/// <summary>Answers a call from another member.</summary>
internal delegate Task<ReadOnlyMemory<byte>> PeerCallHandler(ReadOnlyMemory<byte> request, CancellationToken cancellation);

/// <summary>The handlers for calls from other members. Components register them before the peer port opens.</summary>
internal sealed class PeerCalls
{
    private readonly Dictionary<PeerMethod, PeerCallHandler> _handlers = [];

    public void Add(PeerMethod method, PeerCallHandler handler) => _handlers.Add(method, handler);

    /// <exception cref="EtcdException">The handler failed, or the method has no handler. The error is sent to the caller.</exception>
    public Task<ReadOnlyMemory<byte>> AnswerAsync(PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        _handlers.TryGetValue(method, out PeerCallHandler? handler)
            ? handler(request, cancellation)
            : throw new EtcdException(StatusCode.Unimplemented, $"etcdserver: this member does not answer {method}");
}

/// <summary>Methods that members can call on each other. The numbers are part of the protocol; 14 is retired and must not be used again.</summary>
internal enum PeerMethod : byte
{
    /// <summary>Returns the members and the id of the cluster. A process that is not a member yet may call it.</summary>
    Members = 1,

    /// <summary>Returns the member's state, for the dashboards of other members.</summary>
    Observe = 2,

    LeaseKeepAlive = 3,

    LeaseTimeToLive = 4,

    MemberPromote = 5,

    /// <summary>Returns the hash of the member's store at a revision.</summary>
    HashKv = 6,

    /// <summary>Returns the user of a token.</summary>
    FindToken = 7,

    /// <summary>Returns all valid tokens that the member has in memory.</summary>
    ListTokens = 8,

    /// <summary>Returns log lines of the member, for the Logs page of other members.</summary>
    ReadLog = 9,

    /// <summary>Returns the slowest requests of the member, for the dashboards of other members.</summary>
    SlowRequests = 10,

    /// <summary>Returns what the leader knows about the cluster that this cluster copies.</summary>
    FollowProgress = 11,

    /// <summary>Returns the limits and the free space of a member of a copy.</summary>
    FollowCapacity = 55,

    /// <summary>Stores the ticket with which a page can continue on the called member.</summary>
    OfferPageTicket = 12,

    /// <summary>Returns and ends the ticket of a page.</summary>
    TakePageTicket = 13,

    /// <summary>Returns when each named token was last used on the member.</summary>
    TokenUses = 50,

    /// <summary>Reports logins that have ended by a sign-out.</summary>
    SignOuts = 51,

    /// <summary>A member with another history reports that, and learns how far the called member has come.</summary>
    Divergence = 15,

    /// <summary>Returns the member's watchers of some keys, and whether a revision was sent to them.</summary>
    FindWatchers = 16,

    /// <summary>Starts, reads or ends the member's recording for the trace of a request.</summary>
    Trace = 17,

    /// <summary>Returns whether the leader of two voters hands over before it is removed.</summary>
    RemovalHandover = 18,

    /// <summary>Has the leader check and append an update of peer URLs.</summary>
    MemberUpdate = 19,

    /// <summary>Returns a page of the leader's leases, in the order of their time left.</summary>
    ListLeases = 60,

    /// <summary>Exchanges the state of two processes that run with --join. Neither has to be a member.</summary>
    Join = 110,
}
