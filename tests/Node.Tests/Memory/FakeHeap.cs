using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Tests.Memory;

internal sealed class FakeHeap : IHeap
{
    public long LimitBytes { get; set; }

    public long UsedBytes { get; set; }

    public int Attempts { get; private set; }

    public bool TryLimit(long bytes)
    {
        Attempts++;
        LimitBytes = UsedBytes < bytes ? bytes : LimitBytes;
        return LimitBytes == bytes;
    }
}
