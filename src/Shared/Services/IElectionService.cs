using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Services;

/// <summary>Elects one leader among several candidates. All methods throw <see cref="EtcdException"/> for expected failures.</summary>
public interface IElectionService
{
    /// <summary>Waits until the caller is leader. A failed or cancelled wait removes the candidate, unless another call may lead with it.</summary>
    ValueTask<CampaignResponse> CampaignAsync(CampaignRequest request, CallContext context);

    /// <summary>Changes the value of the leader.</summary>
    ValueTask<ProclaimResponse> ProclaimAsync(ProclaimRequest request, CallContext context);

    /// <summary>Returns the current leader.</summary>
    ValueTask<LeaderResponse> LeaderAsync(LeaderRequest request, CallContext context);

    /// <summary>Returns the current leader, and then every change of the leader or its value, until the call is cancelled.</summary>
    IAsyncEnumerable<LeaderResponse> ObserveAsync(LeaderRequest request, CallContext context);

    /// <summary>Gives up leadership. Does nothing if the caller is not the leader.</summary>
    ValueTask<ResignResponse> ResignAsync(ResignRequest request, CallContext context);
}
