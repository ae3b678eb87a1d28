/**
 * The arguments of the geo searches: GEOSEARCH and GEOSEARCHSTORE, which name their center and shape
 * by options, and GEORADIUS and GEORADIUSBYMEMBER, which have them in fixed places. They are judged
 * in Redis's order; an absent source is found out last.
 */
import type { Float } from '../../base/float.ts';
import * as errors from '../../protocol/errors.ts';
import { GeoBox, GeoCircle, type GeoPoint, GeoPolygon, type GeoShape } from '../../structures/geo/geo-shape.ts';
import { GeoPosition } from '../../structures/geo/geohash.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { readDouble, readPosition, readUnit } from './geo-arguments.ts';
import { locate } from './positions.ts';

export interface SearchStyle {
  /** The form in which the command gives the center. */
  readonly center: 'options' | 'coordinates' | 'member';
  /** Argument index of the sorted set. */
  readonly source: number;
  /** What may be stored: nothing, by an option, or always, under argument 1. */
  readonly store: 'never' | 'option' | 'always';
}

export interface SearchQuery {
  /** The shape that members have to be in; undefined only if there is no source. */
  readonly shape: GeoShape | undefined;
  /** The length in meters of the unit in which distances are told. */
  readonly unitMeters: number;
  readonly order: 'none' | 'ascending' | 'descending';
  /** The most members that are wanted; 0 for all. */
  readonly count: number;
  readonly isAnyEnough: boolean;
  readonly withDistance: boolean;
  readonly withHash: boolean;
  readonly withPosition: boolean;
  /** Argument index of the destination; 0 for none. */
  readonly destination: number;
  readonly storesDistance: boolean;
}

const verticesMin = 3;
const int32Max = 2 ** 31 - 1;

/** A query while its arguments are read. */
class SearchRequest implements SearchQuery {
  style: SearchStyle = { center: 'options', source: 1, store: 'never' };
  /** The source's entry, or 0. */
  entry = 0;
  readonly center = new GeoPosition();
  /** The option that gave the center, even if there is no source to find a member in. */
  centerOption: 'member' | 'position' | undefined;
  shapeOption: 'radius' | 'box' | 'polygon' | undefined;
  /** The radius of a circle, and the sides of a box, in the query's unit. */
  radius: Float = 0;
  width: Float = 0;
  height: Float = 0;
  shape: GeoShape | undefined;
  unitMeters: Float = 1;
  order: SearchQuery['order'] = 'none';
  count = 0;
  isAnyEnough = false;
  withDistance = false;
  withHash = false;
  withPosition = false;
  destination = 0;
  storesDistance = false;

  begin(style: SearchStyle, entry: number): this {
    this.style = style;
    this.entry = entry;
    this.centerOption = this.shapeOption = this.shape = undefined;
    this.order = 'none';
    this.count = 0;
    this.isAnyEnough = this.withDistance = this.withHash = this.withPosition = this.storesDistance = false;
    this.destination = style.store === 'always' ? 1 : 0;
    return this;
  }
}

const inHand = new SearchRequest();
const circle = new GeoCircle();
const box = new GeoBox();
const radius = commonOptions();
const radiusWithStore = commonOptions()
  .on('store', 1, (request, _call, i) => { request.destination = i; request.storesDistance = false; })
  .on('storedist', 1, (request, _call, i) => { request.destination = i; request.storesDistance = true; });
const search = shapeOptions();
const searchAndStore = shapeOptions().on('storedist', 0, (request) => { request.storesDistance = true; });

/**
 * Reads the arguments of a search in `entry`, which is 0 if there is no source. Returns a query that is good until the
 * next one is read, or undefined after an error reply.
 */
export function readSearch(call: Call, style: SearchStyle, entry: number): SearchQuery | undefined {
  const request = inHand.begin(style, entry);
  const firstOption = takeFixed(request, call);
  if (call.failed || !optionsOf(style).read(call, firstOption, request) || !judge(request, call)) return undefined;
  // A few results without an order would be arbitrary ones, so the nearest are meant.
  if (request.order === 'none' && request.count > 0 && !request.isAnyEnough) request.order = 'ascending';
  request.shape = entry === 0 ? undefined : shapeOf(request);
  return request;
}

/** Returns the shape, once its center and its size are known, which may come in any order. */
function shapeOf(request: SearchRequest): GeoShape | undefined {
  const { shapeOption, center, unitMeters } = request;
  if (shapeOption === 'radius') return circle.around(center, request.radius * unitMeters);
  return shapeOption === 'box' ? box.around(center, request.width, request.height, unitMeters) : request.shape;
}

/** Takes the center and radius of the older commands, which stand in fixed places. Returns the index of the first option. */
function takeFixed(request: SearchRequest, call: Call): number {
  const { center, source } = request.style;
  const first = source + 1;
  if (center === 'options') return first;
  if (center === 'coordinates') {
    readPosition(call, first, request.center);
    if (!call.failed) takeRadius(request, call, first + 2);
    return first + 4;
  }
  if (request.entry !== 0) {
    takeMember(request, call, first);
    if (!call.failed) takeRadius(request, call, first + 1);
  }
  return first + 3;
}

function optionsOf({ center, store }: SearchStyle): CommandOptions<SearchRequest> {
  if (center === 'options') return store === 'never' ? search : searchAndStore;
  return store === 'never' ? radius : radiusWithStore;
}

function commonOptions(): CommandOptions<SearchRequest> {
  return new CommandOptions<SearchRequest>()
    .on('withdist', 0, (request) => { request.withDistance = true; })
    .on('withhash', 0, (request) => { request.withHash = true; })
    .on('withcoord', 0, (request) => { request.withPosition = true; })
    .on('any', 0, (request) => { request.isAnyEnough = true; })
    .on('asc', 0, (request) => { request.order = 'ascending'; })
    .on('desc', 0, (request) => { request.order = 'descending'; })
    .on('count', 1, takeCount);
}

function shapeOptions(): CommandOptions<SearchRequest> {
  return commonOptions()
    .on('frommember', 1, (request, call, i) => {
      if (!beginCenter(request, 'member')) return call.fail(errors.syntax);
      if (request.entry !== 0) takeMember(request, call, i);
    })
    .on('fromlonlat', 2, (request, call, i) => {
      if (!beginCenter(request, 'position')) return call.fail(errors.syntax);
      readPosition(call, i, request.center);
    })
    .on('byradius', 2, (request, call, i) => mayBeBy(request, 'radius') ? takeRadius(request, call, i) : call.fail(errors.syntax))
    .on('bybox', 3, (request, call, i) => mayBeBy(request, 'box') ? takeBox(request, call, i) : call.fail(errors.syntax))
    .on('bypolygon', 2, (request, call, i) => mayBeBy(request, 'polygon') ? takePolygon(request, call, i) : call.fail(errors.syntax));
}

/** Notes which option gives the center. Returns false if another one does already, or if the shape needs none. */
function beginCenter(request: SearchRequest, option: 'member' | 'position'): boolean {
  if (request.shapeOption === 'polygon' || (request.centerOption ?? option) !== option) return false;
  request.centerOption = option;
  return true;
}

function mayBeBy({ centerOption, shapeOption }: SearchRequest, option: 'radius' | 'box' | 'polygon'): boolean {
  if (option === 'polygon' && centerOption !== undefined) return false;
  return (shapeOption ?? option) === option;
}

function takeCount(request: SearchRequest, call: Call, i: number): void {
  request.count = call.int(i);
  if (Number.isNaN(request.count)) call.fail(errors.notInteger);
  else if (request.count <= 0) call.fail(errors.geoCountNotPositive);
}

function takeMember(request: SearchRequest, call: Call, i: number): void {
  if (!locate(call, request.style.source, request.entry, i, request.center)) call.fail(errors.memberNotDecoded);
}

function takeRadius(request: SearchRequest, call: Call, i: number): void {
  const length = readDouble(call, i, errors.radiusNotNumeric);
  if (length === undefined) return;
  if (length < 0) return call.fail(errors.radiusNegative);
  request.radius = length;
  setShape(request, 'radius', readUnit(call, i + 1));
}

function takeBox(request: SearchRequest, call: Call, i: number): void {
  const width = readDouble(call, i, errors.widthNotNumeric);
  const height = width === undefined ? undefined : readDouble(call, i + 1, errors.heightNotNumeric);
  if (width === undefined || height === undefined) return;
  if (width < 0 || height < 0) return call.fail(errors.boxNegative);
  request.width = width;
  request.height = height;
  setShape(request, 'box', readUnit(call, i + 2));
}

/** Takes the number of vertices and their positions. Returns the index of the last argument. */
function takePolygon(request: SearchRequest, call: Call, i: number): number | void {
  const count = call.int(i);
  if (!(Math.abs(count) <= int32Max)) return call.fail(errors.verticesNotInteger);
  if (count < verticesMin || i + 2 * count >= call.argc) return call.fail(errors.tooFewVertices);
  const vertices: GeoPoint[] = [];
  for (let at = i + 1; at <= i + 2 * count; at += 2) {
    const vertex = readPosition(call, at, new GeoPosition());
    if (vertex === undefined) return undefined;
    vertices.push(vertex);
  }
  request.shape = new GeoPolygon(vertices);
  setShape(request, 'polygon', 1);
  return i + 2 * count;
}

function setShape(request: SearchRequest, option: 'radius' | 'box' | 'polygon', unitMeters: number | undefined): void {
  if (unitMeters === undefined) return;
  request.shapeOption = option;
  request.unitMeters = unitMeters;
}

/** Refuses options that do not go together; false after an error reply. */
function judge(request: SearchRequest, call: Call): boolean {
  const isSearch = request.style.center === 'options';
  const hasDetails = request.withDistance || request.withHash || request.withPosition;
  if (request.destination !== 0 && hasDetails) call.fail(errors.storesNoDetails(isSearch ? 'GEOSEARCHSTORE' : 'STORE option in GEORADIUS'));
  else if (isSearch && request.centerOption === undefined && request.shapeOption !== 'polygon') call.fail(errors.oneCenterNeeded(call.latin1(0)));
  else if (isSearch && request.shapeOption === undefined) call.fail(errors.oneShapeNeeded(call.latin1(0)));
  else if (request.isAnyEnough && request.count === 0) call.fail(errors.anyNeedsCount);
  return !call.failed;
}
