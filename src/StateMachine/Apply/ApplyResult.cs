using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.StateMachine.Apply;

/// <summary>The log index and the caller of a committed request, and the time at which it is applied.</summary>
/// <param name="NowMs">This member's monotonic clock; only for the expiry of leases, never for replicated state.</param>
/// <param name="Header">The caller, and the auth revision at which the caller was identified; null for an anonymous request.</param>
internal readonly record struct ApplyContext(ulong Index, long NowMs, RequestHeader? Header, ResponseLimit ResponseLimit = default);

/// <summary>Result of one committed entry: a response or an expected error. Both are null if the entry has no request, or was already applied.</summary>
public readonly record struct ApplyResult(IMessage? Response, EtcdError? Error)
{
    /// <summary>
    /// True if the request exceeded the quota. It was applied, but its response is the error "database space exceeded", and the caller must propose the NOSPACE
    /// alarm for this member.
    /// </summary>
    public bool RaisesNoSpaceAlarm { get; init; }

    public static ApplyResult Ok(IMessage response) => new(response, null);

    public static ApplyResult Failed(EtcdError error) => new(null, error);
}
