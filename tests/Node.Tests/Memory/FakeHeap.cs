using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Tests.Memory;

internal sealed class FakeHeap : IHeap
{
    public long LimitBytes { get; set; }

    public long UsedBytes { get; set; }

    public long GarbageBytes { get; set; }

    public long OutsideBytes { get; set; }

    /// <summary>What other threads allocate between the end of a collection and the next step of its caller.</summary>
    public long BytesAfterCollection { get; set; }

    public long ProcessBytes => UsedBytes + GarbageBytes + OutsideBytes;

    public long ObjectBytes => UsedBytes + GarbageBytes;

    public long AllocatedBytes { get; private set; }

    public bool CollectsInBackground { get; set; } = true;

    public int Attempts { get; private set; }

    public int Collections { get; private set; }

    public long ReleaseGarbage()
    {
        Collections++;
        GarbageBytes = BytesAfterCollection;
        AllocatedBytes += BytesAfterCollection;
        return UsedBytes;
    }

    public bool TryLimit(long bytes)
    {
        Attempts++;
        LimitBytes = UsedBytes < bytes ? bytes : LimitBytes;
        return LimitBytes == bytes;
    }
}
