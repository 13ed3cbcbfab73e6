using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Members;

/// <summary>
/// Checks a change of members and its caller. A member may not have applied the previous change yet, and callers take a refusal such as
/// "member not found" as final. So the member catches up before it refuses, and then repeats the whole check.
/// </summary>
internal sealed class MemberChangeCheck(ReadIndexCoordinator reads, ConsensusState state, Authorizer authorizer)
{
    private static readonly EtcdError ListIsBehind = EtcdErrors.Unhealthy with
    {
        Detail = "Nothing was changed: this member has not caught up with its leader in time, so its list of members may be outdated. "
            + "Try again, or use another member.",
    };

    /// <summary>Checks only the caller, by this member's own state unless that refuses the caller.</summary>
    /// <exception cref="EtcdException">The caller does not have the role root.</exception>
    public async ValueTask RequireRootAsync(CallContext context)
    {
        if (await FindRefusalOfCallerAsync(context) is { } first)
        {
            ThrowIfError(await reads.TryCatchUpAsync(context.Cancellation) ? await FindRefusalOfCallerAsync(context) : first);
        }
    }

    /// <summary>Checks the change, and then the caller's current rights. Call <see cref="RequireRootAsync"/> first.</summary>
    /// <param name="checkChange">Returns a refusal that rests on this member's list of members, or null.</param>
    /// <exception cref="EtcdException">The change or the caller is refused, or the caller's rights cannot be confirmed.</exception>
    public async ValueTask RequireAsync(Func<ValueTask<EtcdError?>> checkChange, CallContext context)
    {
        if (await checkChange() is { } first)
        {
            await CatchUpOrRefuseAsync(first, context.Cancellation);
            await authorizer.RequireRootAsync(context);
            ThrowIfError(await checkChange());
        }

        // This wait can bring other changes too.
        await authorizer.RequireCurrentRootAsync(context);
        ThrowIfError(await checkChange());
    }

    /// <summary>Like <see cref="RequireAsync"/>, for a change whose caller another member has checked.</summary>
    public async ValueTask RequireForwardedAsync(Func<ValueTask<EtcdError?>> checkChange, CancellationToken cancellation)
    {
        if (await checkChange() is { } first)
        {
            await CatchUpOrRefuseAsync(first, cancellation);
            ThrowIfError(await checkChange());
        }
    }

    private async ValueTask CatchUpOrRefuseAsync(EtcdError first, CancellationToken cancellation)
    {
        if (!await reads.TryCatchUpAsync(cancellation))
        {
            // Without a leader, the member cannot get a newer member list. Callers repeat a change after "unhealthy cluster".
            throw new EtcdException(state.LeaderId == 0 ? first : ListIsBehind);
        }
    }

    private async ValueTask<EtcdError?> FindRefusalOfCallerAsync(CallContext context)
    {
        try
        {
            await authorizer.RequireRootAsync(context);
            return null;
        }
        catch (EtcdException refusal) when (refusal.Error.Code != StatusCode.Unavailable)
        {
            return refusal.Error;
        }
    }

    private static void ThrowIfError(EtcdError? error)
    {
        if (error is not null)
        {
            throw new EtcdException(error);
        }
    }
}
