using WebEtcd.Shared.Memory;

namespace WebEtcd.Dashboard.Tests.Fakes;

internal static class PageMemory
{
    /// <summary>A budget so small that a bulk operation has its lowest limit of keys, which tests can exceed quickly.</summary>
    public static MemoryBudget CreateSmall() => new(heapBytes: 100 << 20);
}
