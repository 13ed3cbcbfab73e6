using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Node.Tests.Security;

/// <summary>Which pages of other sites may use the public hub.</summary>
public sealed class HubOriginTests
{
    [Fact]
    public async Task Only_the_origins_that_cors_names_are_allowed_in_any_spelling()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddClusterHub().AddSingleton<ICallerService, OpenCallers>();
        await using WebApplication app = builder.Build();
        app.MapClusterHub(["*", "https://a.example", "https://b.example/", "https://C.example"]);
        await app.StartAsync(cancellation);
        using HttpClient client = new() { BaseAddress = new Uri(app.Urls.First()), Timeout = Patience.Long };

        List<int> statuses = [];
        foreach (string site in (string[])["a", "b", "c", "other"])
        {
            using HttpRequestMessage request = new(HttpMethod.Post, ClusterHubEndpoints.Path + "/negotiate");
            request.Headers.Add("Origin", $"https://{site}.example");
            using HttpResponseMessage response = await client.SendAsync(request, cancellation);
            statuses.Add((int)response.StatusCode);
        }

        Assert.Equal([200, 200, 200, 403], statuses);
    }
}
