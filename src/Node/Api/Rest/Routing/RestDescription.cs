using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerGen;
using Swashbuckle.AspNetCore.SwaggerUI;
using WebEtcd.Node.Api.Rest.Http;

namespace WebEtcd.Node.Api.Rest.Routing;

/// <summary>Lets Swashbuckle make the OpenAPI document of <c>/api/v1</c> from its routes, beside the document of etcd's gateway.</summary>
internal static class RestDescription
{
    public const string Document = "v1";

    private const string Gateway = "v3";

    public static IServiceCollection AddRestDescription(this IServiceCollection services)
    {
        services.Configure<SwaggerGenOptions>(swagger =>
        {
            swagger.SwaggerDoc(Document, new OpenApiInfo
            {
                Title = "WebEtcd keys",
                Version = Document,
                Description = "Keys are text in the path, values are plain bodies. The examples run as they are.",
            });
            swagger.DocInclusionPredicate(static (document, api) => document == (api.GroupName ?? Gateway) && !IsHeadOfGet(api));
            swagger.OperationFilter<RestOperationFilter>();
            swagger.DocumentFilter<RestDocumentFilter>();
        });

        // The address is relative to /swagger, so that it works behind a proxy.
        return services.Configure<SwaggerUIOptions>(ui => ui.SwaggerEndpoint($"{Document}/swagger.json", "WebEtcd keys (/api/v1)"));
    }

    private static bool IsHeadOfGet(ApiDescription api) => api.HttpMethod == HttpMethods.Head
        && api.ActionDescriptor.EndpointMetadata.OfType<IHttpMethodMetadata>().Last().HttpMethods.Count > 1;
}

/// <summary>Adds the parameters, bodies and headers that a route declares to its operation.</summary>
internal sealed class RestOperationFilter : IOperationFilter
{
    private const string ProblemText = "The error: 'code' for programs, 'detail' with cause and next step.";

    public void Apply(OpenApiOperation operation, OperationFilterContext context)
    {
        if (context.DocumentName != RestDescription.Document)
        {
            return;
        }

        RestSchemas schemas = new(context.Document);
        IList<object> metadata = context.ApiDescription.ActionDescriptor.EndpointMetadata;
        operation.Parameters = [.. metadata.OfType<RestParameter>().Select(ParameterOf)];
        operation.RequestBody = metadata.OfType<RestRequestBody>().SingleOrDefault() is { } body
            ? new OpenApiRequestBody { Required = body.IsRequired, Content = ContentOf(body.Contents, schemas) }
            : null;
        operation.Responses = [];
        foreach (RestResponse response in metadata.OfType<RestResponse>())
        {
            operation.Responses[response.Status.ToString(CultureInfo.InvariantCulture)] = new OpenApiResponse
            {
                Description = response.Description,
                Content = ContentOf(response.Contents, schemas),
                Headers = (response.Headers ?? metadata.OfType<RestHeader>()).ToDictionary(static header => header.Name, HeaderOf),
            };
        }

        operation.Responses["default"] =
            new OpenApiResponse { Description = ProblemText, Content = ContentOf([RestContent.Problem], schemas) };
    }

    private static IOpenApiHeader HeaderOf(RestHeader header) =>
        new OpenApiHeader { Description = header.Description, Schema = new OpenApiSchema { Type = header.Type } };

    private static OpenApiParameter ParameterOf(RestParameter parameter) => new()
    {
        Name = parameter.Name,
        In = parameter.Place,
        Required = parameter.IsRequired,
        Description = parameter.Description,
        Schema = new OpenApiSchema
        {
            Type = parameter.Type,
            Enum = RestSchemas.EnumOf(parameter.Values),
            Minimum = parameter.Minimum?.ToString(CultureInfo.InvariantCulture),
            Maximum = parameter.Maximum?.ToString(CultureInfo.InvariantCulture),
        },
        Example = parameter.Example switch
        {
            bool flag => JsonValue.Create(flag),
            long number => JsonValue.Create(number),
            var text => JsonValue.Create((string?)text),
        },
    };

    private static Dictionary<string, IOpenApiMediaType>? ContentOf(RestContent[] contents, RestSchemas schemas) =>
        contents.Length == 0
            ? null
            : contents.ToDictionary(static content => content.MediaType, IOpenApiMediaType (content) => MediaTypeOf(content, schemas));

    private static OpenApiMediaType MediaTypeOf(RestContent content, RestSchemas schemas) => new()
    {
        Schema = content.Schema(schemas),
        Example = content is { MediaType: RestContent.Json, Example: { } json } ? JsonNode.Parse(json) : JsonValue.Create(content.Example),
    };
}

/// <summary>Lists the groups in the order of their routes, and adds Basic authentication, which only <c>/api/v1</c> accepts.</summary>
internal sealed class RestDocumentFilter : IDocumentFilter
{
    private const string BasicScheme = "password";

    public void Apply(OpenApiDocument swaggerDoc, DocumentFilterContext context)
    {
        if (context.DocumentName != RestDescription.Document)
        {
            return;
        }

        swaggerDoc.Tags = context.ApiDescriptions
            .SelectMany(static api => api.ActionDescriptor.EndpointMetadata.OfType<RestGroup>())
            .Distinct()
            .Select(static group => new OpenApiTag { Name = group.Name, Description = group.Description })
            .ToHashSet();
        swaggerDoc.AddComponent<IOpenApiSecurityScheme>(BasicScheme, new OpenApiSecurityScheme
        {
            Type = SecuritySchemeType.Http,
            Scheme = "basic",
            Description = "While authentication is on: the user's name, and the password or a named token.",
        });
        swaggerDoc.Security ??= [];
        swaggerDoc.Security.Add(new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(BasicScheme, swaggerDoc)] = [] });
    }
}
