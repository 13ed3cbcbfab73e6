using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Keys;

/// <summary>The examples in docs/reference/rest-api.md, in docs/recipes.md and in the description of the API work unchanged.</summary>
public sealed class DocumentTests
{
    [Theory]
    [InlineData("rest-api.md", 10)]
    [InlineData("recipes.md", 5)]
    public async Task The_examples_of_a_page_about_the_REST_API_print_what_it_shows(string page, int leastExamples)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such API");
        string document = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, page));
        IReadOnlyList<DocumentExample> examples = DocumentExample.AllOf(document);
        Assert.Equal(Regex.Count(document, "^```sh$", RegexOptions.Multiline), examples.Count);
        Assert.True(examples.Count >= leastExamples, $"{examples.Count} examples were found");
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"]);
        await using ServerNode other = await ServerNode.StartAsync(ServerProgram.Target(), directory["other"]);
        foreach (DocumentExample example in examples)
        {
            string printed = await example.RunAsync(node, directory.Root, other);
            Assert.True(example.IsShown(printed), $"{example.Commands}\n--- is shown to print\n{example.Output}\n--- and printed\n{printed}");
        }
    }

    [Fact]
    public async Task The_examples_of_the_description_run_in_its_order()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such API");
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"]);
        ApiDescription api = await ApiDescription.ReadAsync(node);
        using KeysClient client = new(node.Ports.ClientUrl, api);
        JsonElement description = api.Root;
        int calls = 0;

        // Tokens and passwords need a user, whom a new node does not have. Leases and runs have no ID in advance.
        foreach (JsonProperty path in description.GetProperty("paths").EnumerateObject().Where(path => !Regex.IsMatch(path.Name, "tokens|password|leases/|runs/")))
        {
            Assert.StartsWith("/api/v1/", path.Name, StringComparison.Ordinal);
            foreach (JsonProperty operation in path.Value.EnumerateObject())
            {
                (string target, byte[]? body) = ExampleOf(path.Name["/api/v1".Length..], operation.Value);

                // Like the page, this waits for the end of the response, also of a watch.
                KeysAnswer answer = await client.SendAsync(operation.Name.ToUpperInvariant(), target, body);
                Assert.True(answer.Status == 200, $"{operation.Name} {target}: {answer.Status} {answer.Text}");
                Assert.False(operation.Name == "put" && answer.Text.Contains("lease", StringComparison.Ordinal), $"{target} expires");
                calls++;
            }
        }
        Assert.Equal(40, calls);

        // The gateway has its own OpenAPI document.
        string gateway = await node.Http.GetStringAsync(new Uri("/swagger/v3/swagger.json", UriKind.Relative));
        Assert.Contains("/v3/kv/range", gateway, StringComparison.Ordinal);
        Assert.DoesNotContain("/api/v1", gateway, StringComparison.Ordinal);
    }

    /// <summary>The sentences are attributes, which the native binary must keep.</summary>
    [Fact]
    public async Task The_description_has_allowed_values_and_explains_the_fields_of_bulk_operations()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such API");
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"]);
        JsonElement description = (await ApiDescription.ReadAsync(node)).Root;
        JsonElement FieldsOf(string body) => description.GetProperty("components").GetProperty("schemas").GetProperty(body).GetProperty("properties");
        static string ValuesOf(JsonElement schema) =>
            schema.TryGetProperty("enum", out JsonElement values) ? string.Join(' ', values.EnumerateArray()) : "";

        const string Bodies = "Problem ImportResult NewReplacement ReplaceResult WordChange RestoreResult RunKey RunResult RunFolder RunSteps";
        Assert.DoesNotContain(
            Bodies.Split(' ').SelectMany(body => FieldsOf(body).EnumerateObject()), field => !field.Value.TryGetProperty("description", out _));
        Assert.Equal("none request rate events otherCluster", ValuesOf(FieldsOf("RunSteps").GetProperty("reason")));
        Assert.Equal("= != < >", ValuesOf(FieldsOf("TxnCondition").GetProperty("is")));

        (string Name, JsonElement Schema)[] parameters =
        [
            .. description.GetProperty("paths").EnumerateObject()
                .SelectMany(path => path.Value.EnumerateObject())
                .SelectMany(operation => operation.Value.TryGetProperty("parameters", out JsonElement all)
                    ? [.. all.EnumerateArray()]
                    : Array.Empty<JsonElement>())
                .Select(parameter => (parameter.GetProperty("name").GetString()!, parameter.GetProperty("schema"))),
        ];
        Assert.DoesNotContain(
            parameters, parameter => parameter.Schema.GetProperty("type").ValueEquals("integer") && !parameter.Schema.TryGetProperty("minimum", out _));
        Assert.Equal(
            ["by", "format", "in", "invalid", "kind", "leased", "period", "way"],
            parameters.Where(parameter => ValuesOf(parameter.Schema) != "").Select(parameter => parameter.Name).Distinct().Order());
        Assert.Equal("keep write", ValuesOf(parameters.First(parameter => parameter.Name == "invalid").Schema));
    }

    [Fact]
    public async Task The_examples_of_the_gateway_run_in_the_order_of_its_description()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such description");
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"]);
        var description = JsonElement.Parse(await node.Http.GetStringAsync(new Uri("/swagger/v3/swagger.json", UriKind.Relative)));
        IEnumerable<string?> groups = description.GetProperty("tags").EnumerateArray().Select(tag => tag.GetProperty("name").GetString());
        Assert.Equal("KV Watch Lease Cluster Maintenance Auth Lock Election", string.Join(' ', groups));
        List<string> refused = [];
        int calls = 0;
        foreach (JsonProperty path in description.GetProperty("paths").EnumerateObject())
        {
            JsonElement media = path.Value.GetProperty("post").GetProperty("requestBody").GetProperty("content").GetProperty("application/json");

            // Without an example, the Swagger page creates a body from the fields.
            string[] parts = media.GetProperty("schema").GetProperty("$ref").GetString()!.Split('/');
            bool hasExample = media.TryGetProperty("example", out JsonElement example);
            Assert.True(hasExample || !description.GetProperty("components").GetProperty("schemas").GetProperty(parts[^1]).TryGetProperty("properties", out _), path.Name);
            string body = hasExample ? example.ToString() : "{}";
            using HttpRequestMessage request = new(HttpMethod.Post, path.Name) { Content = new StringContent(body) };

            // A stream is accepted when its first byte has arrived.
            using HttpResponseMessage answer = await node.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            if (answer.StatusCode == HttpStatusCode.BadRequest)
            {
                refused.Add($"{path.Name} {body}: {await answer.Content.ReadAsStringAsync()}");
            }
            else if (path.Name.EndsWith("authenticate", StringComparison.Ordinal))
            {
                string? token = JsonElement.Parse(await answer.Content.ReadAsStringAsync()).GetProperty("token").GetString();
                node.Http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", token);
            }
            calls++;
        }
        Assert.Empty(refused);
        Assert.True(calls > 40, $"{calls} calls are described");
    }

    /// <summary>The request that the Swagger page makes of an example. It encodes the slashes of a key, and sends no optional file.</summary>
    private static (string Target, byte[]? Body) ExampleOf(string path, JsonElement operation)
    {
        List<string> query = [];
        foreach (JsonElement parameter in operation.TryGetProperty("parameters", out JsonElement all) ? all.EnumerateArray() : default)
        {
            if (!parameter.TryGetProperty("example", out JsonElement example))
            {
                continue;
            }
            string name = parameter.GetProperty("name").GetString()!;
            string value = Uri.EscapeDataString(example.ToString());
            if (parameter.GetProperty("in").GetString() == "path")
            {
                path = path.Replace($"{{{name}}}", value, StringComparison.Ordinal);
            }
            else
            {
                query.Add($"{name}={value}");
            }
        }
        byte[]? body = operation.TryGetProperty("requestBody", out JsonElement request) && request.TryGetProperty("required", out _)
            ? System.Text.Encoding.UTF8.GetBytes(request.GetProperty("content").EnumerateObject().First().Value.GetProperty("example").ToString())
            : null;
        return (query.Count > 0 ? $"{path}?{string.Join('&', query)}" : path, body);
    }
}
