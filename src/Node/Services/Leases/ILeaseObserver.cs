namespace WebEtcd.Node.Services.Leases;

/// <summary>Takes part in the leader's decisions about leases that another cluster has too. Thread-safe; its methods must not block.</summary>
internal interface ILeaseObserver
{
    /// <summary>A client has renewed the lease.</summary>
    void OnRenewed(long id);

    /// <summary>Whether a lease whose time is over may be revoked now. If not, the question is repeated some seconds later.</summary>
    bool MayRevoke(long id);

    /// <summary>Whether a lease whose time is over may still get more time, because the other cluster may have renewed it.</summary>
    bool MayExtend(long id);
}
