using Grpc.Core;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client.Calls;

/// <summary>
/// Finds out whether a member serves, by a linearizable list of the members. That needs a quorum and a member that applies entries,
/// but no permission for any key.
/// </summary>
internal sealed class MemberProbe(TokenKeeper tokens)
{
    public Task<bool> ServesAsync(Endpoint member, CancellationToken cancellationToken) => ServesAsync(member, tokens.HasUser, cancellationToken);

    private async Task<bool> ServesAsync(Endpoint member, bool mayRenewToken, CancellationToken cancellationToken)
    {
        string? token = null;
        try
        {
            // A remembered refusal of the password says nothing about this member.
            token = tokens.IsRefused ? null : await tokens.GetAsync(member, cancellationToken).ConfigureAwait(false);
            CallOptions options = new(CallHeaders.Create(token, needsLeader: true), cancellationToken: cancellationToken);
            await member.Members.MemberListAsync(new MemberListRequest { Linearizable = true }, options).ResponseAsync.ConfigureAwait(false);
            return true;
        }
        catch (RpcException error) when (mayRenewToken && CallFaults.Classify(error) == CallFault.StaleToken)
        {
            tokens.Forget(token);
            return await ServesAsync(member, false, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            // A member that refuses the user runs, and has a leader.
            return error is RpcException { StatusCode: StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.InvalidArgument };
        }
    }
}
