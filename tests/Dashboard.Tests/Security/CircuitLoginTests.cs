using System.Net;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Security;

/// <summary>A circuit can navigate to any page without a further HTTP request, so its own requests need a session.</summary>
public sealed class CircuitLoginTests
{
    private const string Negotiation = "/_blazor/negotiate?negotiateVersion=1";

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("POST", Negotiation, null)]
    [InlineData("POST", Negotiation, "expired")]
    [InlineData("POST", "/_BLAZOR/negotiate?negotiateVersion=1", null)]
    [InlineData("GET", "/_blazor", null)]
    public async Task A_circuit_without_a_login_is_refused(string method, string address, string? token) =>
        Assert.Equal(HttpStatusCode.Unauthorized, await SendAsync(method, address, token));

    [Fact]
    public async Task A_circuit_with_a_login_opens() => Assert.Equal(HttpStatusCode.OK, await SendAsync("POST", Negotiation, "valid"));

    private static async Task<HttpStatusCode> SendAsync(string method, string address, string? token)
    {
        await using PageHost host = await PageHost.StartAsync();
        host.Callers.Names["valid"] = "root";
        using HttpRequestMessage request = new(new HttpMethod(method), address);
        if (token is not null)
        {
            request.Headers.Add("Cookie", $"webetcd-session-cdf818194e3a8c32={token}");
        }

        using HttpResponseMessage response = await host.Client.SendAsync(request, TestContext.Current.CancellationToken);
        return response.StatusCode;
    }
}
