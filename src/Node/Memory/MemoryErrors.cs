using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>etcd's "too many requests", with memory named as the cause.</summary>
internal static class MemoryErrors
{
    public static readonly EtcdError Stalled = EtcdErrors.TooManyRequests with
    {
        Detail = "The client stalled while other requests waited for the memory of its request. Send it again, without a pause.",
    };

    public static readonly EtcdError NoRoomForCall = EtcdErrors.TooManyRequests with
    {
        Detail = "The member's memory for clients is used up. Try again, use another member, or give the member more memory.",
    };

    /// <summary>Clients open a stream again after this code, and give up after the usual one.</summary>
    public static readonly EtcdError NoRoomForStream = NoRoomForCall with { Code = StatusCode.Unavailable };

    public static readonly EtcdError NearlyFull = EtcdErrors.TooManyRequests with
    {
        Detail = "The member's memory is nearly full. Close pages that show large values, use another member, or give the member more memory.",
    };

    public static EtcdError NoRoomForObjects(long bytes) => EtcdErrors.TooManyRequests with
    {
        Detail = $"Decoding this request takes {(bytes + 1023) >> 10} KiB, which the member does not have free. "
            + "Try again, send fewer items in one request, or give the member more memory.",
    };

    public static EtcdError TooManyNegotiations(int ofCaller, int ofAll) => EtcdErrors.TooManyRequests with
    {
        Detail = $"Pages and clients of the hub have negotiated {ofAll} connections that are not open yet, {ofCaller} of them for this "
            + "caller, and the member has no memory for more. Try again, open each negotiated connection, or give the member more memory.",
    };

    public static EtcdError UsedUp(MemoryShare share) => EtcdErrors.TooManyRequests with
    {
        Detail = $"The member's memory for {share.Name} ({share.LimitBytes >> 20} MiB) is used up by large or slow calls. "
            + "Try again, make fewer large calls at a time, or give the member more memory.",
    };
}
