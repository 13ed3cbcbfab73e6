using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>Errors whose own code or text would mislead a caller of the REST API.</summary>
public sealed class ServiceProblemsTests
{
    [Fact]
    public void A_change_of_roles_asks_for_another_try_and_for_a_new_JWT()
    {
        Problem problem = ServiceProblems.Of(EtcdErrors.AuthOldRevision);
        Assert.Equal((401, "bad_token"), (problem.Status, problem.Code));
        Assert.Matches("Try again.*JWT, sign in again", problem.Detail);
    }

    [Fact]
    public void A_stalled_upload_names_no_setting_of_Kestrel()
    {
        var stalled = new BadHttpRequestException("See MinRequestBodyDataRate.", StatusCodes.Status408RequestTimeout);
        EtcdError? error = GatewayFailure.Of(stalled, new DefaultHttpContext(), null, NullLogger.Instance);
        Assert.Contains("too slowly", error?.Message, StringComparison.Ordinal);
    }
}
