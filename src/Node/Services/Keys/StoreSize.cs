using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Services.Keys;

internal sealed class StoreSize(EtcdStateMachine stateMachine, IRevisionStore revisions)
{
    /// <summary>Reported for an empty store, since clients divide by the size and take 0 for a server that does not report it.</summary>
    private const long EmptyBytes = 8192;

    /// <summary>Size on disk, including deleted records whose space is not freed yet.</summary>
    public long Bytes => Math.Max(EmptyBytes + revisions.SizeBytes, InUseBytes);

    /// <summary>Size of live records.</summary>
    public long InUseBytes => EmptyBytes + stateMachine.QuotaUsedBytes;
}
