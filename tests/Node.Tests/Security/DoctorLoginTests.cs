using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using WebEtcd.Cli;

namespace WebEtcd.Node.Tests.Security;

/// <summary>The command doctor against a member that answers as written here.</summary>
public sealed class DoctorLoginTests
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("Basic cm9vdDpwdw==", "no findings")]
    [InlineData("Basic cm9vdDpwdw==", "The checks of n1 could not be read")]
    [InlineData("Basic other", "refused")]
    public async Task The_password_is_sent_without_asking_for_a_token(string accepted, string expected)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using WebApplication app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        int logins = 0;
        app.Run(http =>
        {
            if (http.Request.Path == "/v3/auth/authenticate")
            {
                logins++;
                return http.Response.WriteAsync("""{"token":"issued"}""", http.RequestAborted);
            }

            bool isAccepted = http.Request.Headers.Authorization == accepted;
            http.Response.StatusCode = isAccepted ? StatusCodes.Status200OK : StatusCodes.Status401Unauthorized;
            string body = isAccepted ? """{"member":"n1","findings":[]}""" : """{"code":"bad_password","detail":"refused"}""";
            return http.Response.WriteAsync(body, http.RequestAborted);
        });
        await app.StartAsync(TestContext.Current.CancellationToken);
        using StringWriter output = new();

        await DoctorCommand.RunAsync(["--endpoints", app.Urls.Single(), "--login", "root:pw"], output, output);

        Assert.Contains(expected, output.ToString(), StringComparison.Ordinal);
        Assert.Equal(0, logins);
    }
}
