using Microsoft.OpenApi;
using WebEtcd.Node.Api.Rest.Http;

namespace WebEtcd.Node.Api.Rest.Routing;

/// <summary>What the metadata of a route says about its calls.</summary>
/// <param name="IsDescribed">False for a route that exists to explain a mistake in the path.</param>
/// <param name="KnownParameters">The names that the query may have; null if the handler checks them.</param>
internal sealed record RouteRules(bool EndsWhenServerStops, bool SuggestsKeys, bool RefusesBody, bool IsDescribed, string[]? KnownParameters)
{
    /// <summary>The conditional headers that the route does not declare.</summary>
    public required string[] UnsupportedConditions { get; init; }

    public static RouteRules Of(IList<object> metadata)
    {
        IEnumerable<string> names = metadata.OfType<RestParameter>()
            .Where(static parameter => parameter.Place == ParameterLocation.Query)
            .Select(static parameter => parameter.Name);
        if (!metadata.Contains(RouteTrait.RefusesKeyParameter))
        {
            names = names.Prepend(RestCall.KeyParameter).Distinct();
        }

        return new RouteRules(
            metadata.Contains(RouteTrait.EndsWhenServerStops),
            metadata.Contains(RouteTrait.SuggestsKeys),
            metadata.Contains(RouteTrait.RefusesBody),
            !metadata.OfType<IExcludeFromDescriptionMetadata>().Any(),
            metadata.Contains(RouteTrait.ChecksOwnParameters) ? null : [.. names])
        {
            UnsupportedConditions = [.. ConditionalHeaders.All.Except(metadata.OfType<RestParameter>().Select(static parameter => parameter.Name))],
        };
    }
}

/// <summary>Metadata for what holds only for some routes.</summary>
internal enum RouteTrait
{
    /// <summary>A stream or long work, which must not hold up the stop of the member. See <see cref="LongCalls"/>.</summary>
    EndsWhenServerStops,

    /// <summary>The call names a key or a prefix, so an error may suggest the name that was probably meant.</summary>
    SuggestsKeys,

    /// <summary>The query must not have 'key', which other routes take in place of the end of their path.</summary>
    RefusesKeyParameter,

    /// <summary>The call makes a large change, so it must not ignore a body, which may hold a parameter. See <see cref="UnusedBody"/>.</summary>
    RefusesBody,

    /// <summary>The known parameters depend on the call. Other routes know those that they declare.</summary>
    ChecksOwnParameters,
}
